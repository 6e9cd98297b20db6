package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.transaction.port.Store;
import io.cairn.engine.transaction.port.Table;
import org.junit.jupiter.api.Test;

import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

/** A write can come between an open transaction's read and its move to a later version, so the move must check that read too. */
final class OvertakenReadTest {
    private static final byte[] CONSTANT = bytes("constant");

    @Test
    void shouldNotReturnARowThatChangedBeforeTheMove() {
        final VersionTable table = new VersionTable();
        try (OpenTransaction tx = new TransactionGroup(new SkippingScheduler(), () -> 0, false, false).begin(storeWithoutQueries(table))) {
            tx.get(CONSTANT);
            table.version++;
            table.changesAfterRead = true;
            assertArrayEquals(tx.get(bytes("a")), tx.get(bytes("b")));
        }
    }

    private static Store storeWithoutQueries(final Table table) {
        return (Store)Proxy.newProxyInstance(Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, arguments) ->
            switch (method.getName()) {
                case "defaultTable" -> table;
                case "isBesideLongEntry" -> true;
                default -> null;
            });
    }

    /** Every key but one has the version as its value. Reads run on the caller's thread. */
    private static final class VersionTable implements Table {
        private int version = 1;
        private boolean changesAfterRead;

        @Override
        public int id() {
            return 0;
        }

        @Override
        public String name() {
            return "default";
        }

        @Override
        public Row row(final byte[] key, final ReadSpan span) {
            span.add(version, 0);
            final Row row = new Row(key, bytes(Arrays.equals(key, CONSTANT) ? 0 : version), 0);
            if (changesAfterRead) {
                changesAfterRead = false;
                version++;
            }
            return row;
        }

        @Override
        public List<Row> rows(final List<byte[]> keys, final ReadSpan span) {
            return keys.stream().map(key -> row(key, span)).toList();
        }

        @Override
        public List<Row> leadingRows(final List<byte[]> keys, final ReadSpan span) {
            return rows(keys, span);
        }

        @Override
        public long count(final KeyRange range, final ReadSpan span) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Page page(final KeyRange range, final ReadSpan span) {
            throw new UnsupportedOperationException();
        }
    }
}

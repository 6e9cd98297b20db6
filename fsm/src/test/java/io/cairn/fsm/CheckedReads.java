package io.cairn.fsm;

import io.cairn.fsm.ModelKeyValueMachine.Row;
import io.cairn.fsm.command.RowDigest;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Reads values and ranges of the model, and later has the machines check them by their digests. The expected answer comes from comparing the rows
 * themselves.
 */
final class CheckedReads {
    private final Random random;
    private final ModelKeyValueMachine model;
    private final List<MachineFixture> fixtures;
    private final List<Read> reads = new ArrayList<>();
    private final RowDigest digests = new RowDigest();
    private final UnsafeBuffer buffer = MachineFixture.buffer(64 * 1024);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(64), 0, 64);
    private int matchedCount;
    private int failedCount;

    /** @param isKey true for the single row at {@code from}. */
    private record Read(boolean isKey, boolean withExpiry, byte[] from, byte[] to, List<Map.Entry<byte[], Row>> rows) {
    }

    CheckedReads(final Random random, final ModelKeyValueMachine model, final List<MachineFixture> fixtures) {
        this.random = random;
        this.model = model;
        this.fixtures = fixtures;
    }

    /** Makes a read, and perhaps checks all reads so far. The machines must be at feature level 2. */
    void step(final ScanRange range) {
        final byte[] from = range.from().toArray();
        final byte[] to = range.to().toArray();
        final List<Map.Entry<byte[], Row>> rows = rows(from, to);
        if (rows.isEmpty() || random.nextBoolean()) {
            reads.add(new Read(false, random.nextBoolean(), from, to, rows));
        } else {
            final Map.Entry<byte[], Row> row = rows.get(random.nextInt(rows.size()));
            reads.add(new Read(true, random.nextBoolean(), row.getKey(), Arrays.copyOf(row.getKey(), row.getKey().length + 1), List.of(row)));
        }
        if (random.nextBoolean() || reads.size() == 8) {
            check();
            reads.clear();
        }
    }

    void assertBothOutcomes() {
        assertTrue(matchedCount > 100 && failedCount > 100, matchedCount + " matched, " + failedCount + " failed");
    }

    private void check() {
        final KeyValueBatch batch = new KeyValueBatch().begin(buffer, 0);
        reads.forEach(read -> addCondition(batch, read));
        final int failed = reads.stream().map(this::holds).toList().indexOf(false);
        matchedCount += failed < 0 ? 1 : 0;
        failedCount += failed < 0 ? 0 : 1;
        final boolean isQuery = random.nextBoolean();
        for (final MachineFixture fixture : fixtures) {
            if (isQuery) {
                fixture.machine().query(buffer, 0, batch.length(), fixture.timestampMs(), reply.reset());
            } else {
                fixture.nextEntry(null, 0, 0).rules(FeatureLevel.CHECKED_WRITES, 0);
                fixture.apply(buffer, 0, batch.length(), reply);
                fixture.nextEntry(null, 0, 0).rules(FeatureLevel.RULES, 0);
            }
            assertEquals(failed < 0 ? ApplyStatus.OK : ApplyStatus.NOT_MATCHED, reply.status());
            assertEquals(failed, reply.length() == 0 ? -1 : new KeyValueReplies().wrap(reply).failedCondition());
        }
    }

    private void addCondition(final KeyValueBatch batch, final Read read) {
        if (random.nextInt(4) == 0) {
            digests.seed(random.nextLong(), random.nextLong());
        }
        final UnsafeBuffer from = new UnsafeBuffer(read.from);
        if (read.isKey) {
            final Row row = read.rows.get(0).getValue();
            final long expiryMs = read.withExpiry ? row.expiryMs() : RowDigest.ANY_EXPIRY;
            batch.ifDigest(0, from, 0, read.from.length, digests, digestOf(row), row.value().length, expiryMs);
            return;
        }
        final RowDigest.Range range = new RowDigest.Range().clear(read.withExpiry);
        final List<Map.Entry<byte[], Row>> shuffled = new ArrayList<>(read.rows);
        Collections.shuffle(shuffled, random);
        for (final Map.Entry<byte[], Row> entry : shuffled) {
            final Row row = entry.getValue();
            range.add(digests, entry.getKey(), 0, entry.getKey().length, digestOf(row), row.value().length, row.expiryMs());
        }
        batch.ifRange(0, from, 0, read.from.length, new UnsafeBuffer(read.to), 0, read.to.length, digests, range);
    }

    private long digestOf(final Row row) {
        return digests.ofValue(row.value(), 0, row.value().length);
    }

    private boolean holds(final Read read) {
        final List<Map.Entry<byte[], Row>> now = rows(read.from, read.to);
        boolean holds = now.size() == read.rows.size();
        for (int i = 0; holds && i < now.size(); i++) {
            final Row before = read.rows.get(i).getValue();
            final Row after = now.get(i).getValue();
            holds = Arrays.equals(read.rows.get(i).getKey(), now.get(i).getKey()) && Arrays.equals(before.value(), after.value()) &&
                (!read.withExpiry || before.expiryMs() == after.expiryMs());
        }
        return holds;
    }

    private List<Map.Entry<byte[], Row>> rows(final byte[] from, final byte[] to) {
        final NavigableMap<byte[], Row> live = model.live(0, fixtures.get(0).timestampMs());
        return live.tailMap(from).entrySet().stream().filter(row -> to.length == 0 || Arrays.compareUnsigned(row.getKey(), to) < 0)
            .map(row -> Map.entry(row.getKey(), row.getValue())).toList();
    }
}

package io.cairn.bench.cli;

import io.cairn.bench.workload.FeeTransfers;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyCodec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

@Tag("full")
final class HotKeyCommandTest {
    @TempDir
    private Path directory;

    @Test
    void shouldPrintBothRates() {
        final StringWriter out = new StringWriter();
        assertEquals(0, CommandLines.create().setOut(new PrintWriter(out, true))
            .execute("hot-key", "--threads", "4", "--duration", "10ms", "--warm-up", "10ms", "--data-dir", directory.toString()));
        assertEquals(List.of("transaction, 1 thread", "transaction, 4 threads", "speculativeTransaction, 4 threads"),
            out.toString().lines().filter(line -> line.contains("transfers/s")).map(line -> line.split(":")[0]).toList());
    }

    @Test
    void shouldNoticeAWrongBalanceAndALostFee() throws Exception {
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(directory).profile("small"))) {
            final FeeTransfers transfers = new FeeTransfers(store);
            transfers.measure(true, 4, 0);
            assertNull(transfers.findError());
            store.increment(KeyCodec.LONG.encode(7L), 1);
            assertEquals("the balances add up to 1 instead of 0", transfers.findError());
            store.increment(KeyCodec.LONG.encode(-1L), -1);
            assertEquals("4 committed transfers left 3 fees", transfers.findError());
        }
    }
}

package io.cairn.bench.peers.cluster;

import io.cairn.bench.peers.cluster.ProcessUsage.Switches;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

import java.io.File;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ProcessUsageTest {
    private static final File LASTING = new File("1");

    @Test
    void shouldCountNewThreadsAndSubtractNothingForThoseThatHaveEnded() {
        final ProcessUsage before = new ProcessUsage(1_000, Map.of(LASTING, new Switches(10, 20), new File("2"), new Switches(500, 900)));
        final ProcessUsage after = new ProcessUsage(9_000, Map.of(LASTING, new Switches(14, 30), new File("3"), new Switches(2, 2)));

        assertEquals(Map.of(BookPeer.PROCESSOR_TIME, 2_000.0, BookPeer.WAKE_UPS, 1.5, BookPeer.SWITCHES, 3.0), after.perOrderSince(before, 4));
    }

    @Test
    void shouldReportNoSwitchesWhereTheyAreUnknown() {
        assertEquals(Map.of(BookPeer.PROCESSOR_TIME, 5.0), new ProcessUsage(5, Map.of()).perOrderSince(new ProcessUsage(0, Map.of()), 1));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldReadAllThreadsOfAProcess() {
        final ProcessUsage usage = ProcessUsage.read(List.of(ProcessHandle.current()));

        assertTrue(usage.processorNs() > 0);
        assertTrue(usage.byThread().values().stream().filter(thread -> thread.wakeUps() > 0).count() > 1, usage::toString);
    }
}

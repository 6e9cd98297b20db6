package io.cairn.bench.torture;

import io.cairn.engine.history.Operation;
import io.cairn.engine.net.tls.TestCa;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.lang.invoke.MethodHandles;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Real processes over UDP on the loopback, killed, paused and restarted. The seed draws harm and clients; the machine adds its own chances, so a
 * failure is told by its findings, and by the members' data and output where {@code cairn-bench torture} repeats it.
 */
@Tag("full")
final class TortureTest {
    @TempDir
    Path directory;

    /** Other tests in this JVM need the key limit that {@link TestCa} sets, and the JDK reads it only when TLS is first used. */
    @BeforeAll
    static void setKeyLimit() throws IllegalAccessException {
        MethodHandles.lookup().ensureInitialized(TestCa.class);
    }

    private Torture.Report torture(
        final String durability, final int members, final int clients, final long seconds, final long seed, final Set<FaultKind> faults) {
        final boolean usesTls = faults.contains(FaultKind.CERTIFICATES);
        final Torture.Plan plan = new Torture.Plan(members, clients, faults.contains(FaultKind.PAUSE) && !usesTls ? 2 : 0, usesTls ? 100 : 0, usesTls,
            TimeUnit.SECONDS.toNanos(seconds), seed, directory,
            List.of("--profile", "small", "--set", "durability=" + durability),
            List.of("-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"), faults);

        final Torture.Report report = new Torture(plan, text -> { }).run();

        assertEquals(List.of(), report.findings(), () -> "seed " + seed + ", harm " + report.faultCounts() + ", " + report.verdict());
        assertNotNull(report.digest());
        assertTrue(report.count(Operation.Outcome.OK) > 0 && report.watchedCount() > 0);
        assertTrue(report.faultCounts().values().stream().anyMatch(count -> count > 0), "no harm was done");
        System.out.println(durability + ": " + report.faultCounts() + ", " + report.effects());
        assertEquals(faults.contains(FaultKind.PARTITION), report.effects().cutLinks() > 0);
        assertEquals(faults.contains(FaultKind.PARTITION), report.effects().droppedDatagrams() > 0);
        assertEquals(report.faultCounts().containsKey("stalled disk"), report.effects().heldFsyncs() > 0);
        assertEquals(report.faultCounts().getOrDefault("full disk", 0) > 0, report.effects().noSpaceErrors() > 0);
        return report;
    }

    @Tag("soak")
    @Test
    @Timeout(600)
    void shouldLoseNothingWhenMembersAreKilledPausedAndRestarted() {
        torture("os", 3, 3, 10, 3, EnumSet.range(FaultKind.KILL, FaultKind.STALL));
    }

    @Test
    @Timeout(600)
    void shouldLoseNothingWhenMembersThatFsyncAreKilledAndPartitioned() {
        torture("group", 3, 3, 7, 3, EnumSet.of(FaultKind.KILL, FaultKind.PARTITION));
    }

    @Tag("soak")
    @Test
    @Timeout(600)
    void shouldKeepClientsAndAWatchRunningWhileMembersAndCertificatesAreReplaced() {
        final Torture.Report report = torture("group", 3, 1, 6, 1, EnumSet.range(FaultKind.STALL, FaultKind.CERTIFICATES));

        assertEquals(3, report.faultCounts().get("replace member"));
        assertEquals(1, report.faultCounts().get("rotate CA"));
    }

    @Tag("soak")
    @ParameterizedTest
    @CsvSource({"group,3,4", "os,5,4"})
    @Timeout(1_200)
    void shouldLoseNothingInFiveMinutes(final String durability, final int members, final int clients) {
        torture(durability, members, clients, 300, System.nanoTime() >>> 10, EnumSet.allOf(FaultKind.class));
    }
}

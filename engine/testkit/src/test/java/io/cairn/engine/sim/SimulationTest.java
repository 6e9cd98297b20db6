package io.cairn.engine.sim;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Whole clusters, simulated: a fixed range of seeds ({@code -Dsim.first} and {@code -Dsim.runs} choose another), every seed that once failed,
 * and the same seed in two JVMs and in two threads.
 */
@Tag("background")
final class SimulationTest {
    private static final int RUNS = 100;
    private static final int WORKERS = 2;

    /** Runs the first seeds whose mix fits. */
    private static Coverage run(final int count, final Reduction reduction, final Predicate<FaultMix> fits) {
        final Coverage coverage = new Coverage();
        LongStream.iterate(1, seed -> seed + 1).filter(seed -> fits.test(FaultMix.forSeed(seed, reduction))).limit(count).forEach(seed -> {
            final Simulation simulation = new Simulation(seed, reduction);
            simulation.run();
            coverage.addAll(simulation.coverage());
        });
        return coverage;
    }

    @Test
    void shouldRunTransactionsAndReadsOnASingleNodeUnderPassingErrors() {
        final Coverage coverage = run(2, Reduction.NONE, mix -> mix.variant().isSingleNode() && !mix.variant().isUpgrade() &&
            mix.variant().passingErrorMeanNs() > 0 && mix.features() == FaultMix.Features.NONE && mix.bounds().slowAgent() < 0);
        final List<Coverage.Event> expected = List.of(
            Coverage.Event.SINGLE_NODE_STARTED, Coverage.Event.CALLER_THREAD_READ, Coverage.Event.ROW_READ_BACK,
            Coverage.Event.TRANSACTION_COMMITTED, Coverage.Event.TRANSACTION_RETRIED, Coverage.Event.START_DURING_ERRORS,
            Coverage.Event.UNDONE_WATCH_REFUSED);
        assertEquals(List.of(), coverage.missing().stream().filter(expected::contains).toList());
    }

    @Test
    @Tag("full")
    void shouldCompareEveryReaderOfADamagedDirectoryWithAWritableOpen() {
        final Coverage coverage = run(4, Reduction.NONE, mix -> mix.variant().isSingleNode() && !mix.variant().isUpgrade());
        final List<Coverage.Event> expected = List.of(Coverage.Event.COPY_READ_BY_EVERY_READER, Coverage.Event.COPY_REFUSED);
        assertEquals(List.of(), coverage.missing().stream().filter(expected::contains).toList());
    }

    @Test
    @Tag("full")
    void shouldPushChangesToARemoteClient() {
        final Coverage coverage = run(6, Reduction.NONE, mix -> mix.variant().isRemoteWatch() && mix.features().isWatch() && mix.members() > 1);
        final List<Coverage.Event> expected = List.of(Coverage.Event.BATCH_PUSHED, Coverage.Event.PUSHED_BATCH_LOST,
            Coverage.Event.REMOTE_MIRROR_COMPARED, Coverage.Event.SUBSCRIBER_REPORTED_TO_LEADER);
        assertEquals(List.of(), coverage.missing().stream().filter(expected::contains).toList());
    }

    @Test
    @Tag("full")
    void shouldBackUpRestoreMirrorAndExpire() {
        final Coverage coverage = run(4, Reduction.WITHOUT_VARIANTS, mix -> mix.features().isRestore() && mix.features().isExpiryBurst());
        final List<Coverage.Event> expected = List.of(
            Coverage.Event.WRITE_FOUND, Coverage.Event.MIRROR_COMPARED, Coverage.Event.MIRROR_SAW_EXPIRY, Coverage.Event.EXPIRY_BURST,
            Coverage.Event.BACKUP_VERIFIED, Coverage.Event.CLUSTER_RESTORED, Coverage.Event.OLD_SESSION_REFUSED, Coverage.Event.OLD_WATCH_REFUSED);
        assertEquals(List.of(), coverage.missing().stream().filter(expected::contains).toList());
    }

    @Tag("full")
    @Test
    void shouldEvictPagesAndRebuildAStateWithDamagedOnes() {
        final Coverage coverage = run(12, Reduction.WITHOUT_VARIANTS, mix -> mix.hasPageDamage() && mix.cache().cachePages() <= 12);
        assertTrue(coverage.count(Coverage.Event.PAGE_EVICTED) > 0 && coverage.count(Coverage.Event.STATE_REBUILT) > 0, coverage.toString());
        assertTrue(coverage.count(Coverage.Event.PAGE_READ_AHEAD) > 0, coverage.toString());
    }

    @Tag("full")
    @Test
    void shouldFillVolumesAndWriteAgainAfterDeletes() {
        final Coverage coverage = run(3, Reduction.NONE, mix -> mix.variant().hasVolume() && mix.variant().isSingleNode());

        assertEquals(3, coverage.count(Coverage.Event.WRITABLE_AFTER_DELETES), coverage.toString());
    }

    @Tag("full")
    @Test
    void shouldHoldEveryInvariantUnderTheFileRulesOfWindows() {
        final Coverage coverage = run(12, Reduction.NONE.onWindows(true), mix -> mix.variant().isWindows());
        assertTrue(coverage.count(Coverage.Event.POWER_LOSS) > 0 && coverage.count(Coverage.Event.PAGE_EVICTED) > 0, coverage.toString());
    }

    @Tag("full")
    @Test
    void shouldHoldEveryInvariantUnderEveryMixOfFaults() throws InterruptedException {
        final long first = Long.getLong("sim.first", 1);
        final int runs = Integer.getInteger("sim.runs", RUNS);
        System.out.println("seeds " + first + ".." + (first + runs - 1));
        final Campaign campaign = new Campaign(first, first + runs - 1, WORKERS, 0, 1).run(() -> { });
        System.out.println(campaign);
        System.out.println(campaign.coverage());
        for (final Map.Entry<Long, AssertionError> failure : campaign.failures().entrySet()) {
            throw failure.getValue();
        }
        assertEquals(runs, campaign.runs());
        if (runs >= RUNS) {
            RareEvents.reach(campaign.coverage(), first + runs);
            assertEquals(List.of(), campaign.coverage().missing(), "what never happened was not tested");
        }
    }

    /** Each of these seeds once found a bug. Most bugs have a test of their own too, because a change to the faults makes a seed another run. */
    @Tag("soak")
    @Test
    void shouldHoldEveryInvariantWhereOneOnceDidNot() {
        runAll(Reduction.WITHOUT_VARIANTS,
            3, 10, 17, 151, 159, 2234, 2554, 3113, 3325, 3872, 6154, 8079, 3467, 4042, 8356, 8360, 40067, 41709, 1300745, 1300540, 1406861, 1412153,
            1413196, 1423874, 2924306017052L, 21, 38, 67, 201, 7000767, 919178972188L, 8200835, 8201102, 477, 591, 926, 1801, 9300014, 9300230,
            9307037, 9302195, 9308958, 1105, 5533, 656, 3049923207088L, 1204, 6794);
    }

    /** As above, for seeds that need their variants. */
    @Tag("soak")
    @Test
    void shouldHoldEveryInvariantWhereAVariantOnceBrokeOne() {
        runAll(Reduction.NONE,
            99, 911, 7000122, 7000165, 7100820, 7100853, 247, 101535, 101768, 101808, 102291, 102300, 102584, 201775, 202620, 202682, 104254, 104660,
            107132, 7231, 630035, 631090, 637731, 638716, 638894, 652132, 653297, 653755, 664248, 666989, 694398, 694622, 700624, 700999, 701301,
            753030018263L, 3752934763029L, 562, 1502, 6487, 7649, 740527, 741282, 1000779, 2000165, 3012911, 3011060, 4028857, 5002938,
            8028240, 9001561, 11002347, 601598, 602039, 811324, 730077, 734516);
    }

    /** A member installs a snapshot that covers a damaged entry, and then loses that snapshot. Its replay stops at that entry. */
    @Tag("full")
    @Test
    void shouldFetchASnapshotIfARebuildMeetsDamageThatIsNeverRepaired() {
        runAll(Reduction.NONE, 12101916);
    }

    /** A power loss tears a new leader's first entries, of which the only other voter has some. */
    @Tag("full")
    @Test
    void shouldRepairFromAVoterWhoseLogEndsInsideTheDamage() {
        runAll(Reduction.NONE, 12112579);
    }

    /** The simulator sets a restarting member's wall clock by a leader that lags and is cut off. That member later leads with this time. */
    @Tag("full")
    @Test
    void shouldAcceptTheLogTimeToWhichTheSimulatorHasSetAClock() {
        runAll(Reduction.NONE, 12115295);
    }

    /** A single node starts while it cannot read its sessions. A client resumes one, and goes on with it when the node has recovered. */
    @Tag("full")
    @Test
    void shouldNotResumeASessionWhoseCommandsAreUnknown() {
        runAll(Reduction.NONE, 13011187);
    }

    /** A leader wakes from a long pause and steps down. Its configuration lacks a member that was added meanwhile. */
    @Tag("soak")
    @Test
    void shouldNotMoveAMemberThatOnlyADeposedLeaderLacks() {
        runAll(Reduction.NONE, 13021279);
    }

    /** On the narrowest path, the first entry of a load is so late that the leader takes the path for a long one. */
    @Tag("soak")
    @Test
    void shouldBoundTheDelayOfAPutIfALeaderMistakesANarrowPathForALongOne() {
        runAll(Reduction.NONE, 13030417);
    }

    /** A power loss brings back a mark from before a segment was recycled, and the node verifies its log at the next start. */
    @Tag("full")
    @Test
    void shouldOpenALogWhoseRecycledSegmentHasAnOldMark() {
        runAll(Reduction.NONE, 13042012);
    }

    /** A bit flips in a page on a full volume, and a remote mirror is the first to read it. */
    @Tag("soak")
    @Test
    void shouldLetARemoteMirrorMeetADamagedPage() {
        runAll(Reduction.NONE, 13014535);
    }

    /** A watch gets two replies at once, of which the older ends before a new term. */
    @Tag("soak")
    @Test
    void shouldNotEndAWatchWhoseRepliesOverlap() {
        runAll(Reduction.NONE, 27055266);
    }

    /** Two members take a snapshot of one entry in one millisecond, and one later needs the other's. */
    @Tag("soak")
    @Test
    void shouldSendASnapshotThatWasTakenAtTheSameTimeAsTheReceivers() {
        runAll(Reduction.NONE, 27056398);
    }

    /** A backup asks a follower for the log time just after an entry has moved that follower's clock forward. */
    @Tag("full")
    @Test
    void shouldBackUpTheLogTimeThatAFollowerHasJustAdopted() {
        runAll(Reduction.NONE, 9111342);
    }

    /** After a restart, the only quorum includes two followers whose logs are full a few entries before the end of the new leader's. */
    @Tag("soak")
    @Test
    void shouldStoreTheLogOfANewLeaderOnNearlyFullFollowers() {
        runAll(Reduction.NONE, 12613116);
    }

    /** A voter has an uncommitted entry that promotes a learner. Only that learner has entries of the next leader, which loses its disk. */
    @Tag("full")
    @Test
    void shouldElectALeaderWhenOnlyALearnerHasALogThatCanWin() {
        runAll(Reduction.NONE, 13684901);
    }

    private static void runAll(final Reduction reduction, final long... seeds) {
        assertEquals(List.of(),
            LongStream.of(seeds).parallel().mapToObj(seed -> Simulate.failure(seed, reduction.without())).filter(Objects::nonNull).toList());
    }

    /** Simulations that run at the same time share nothing. */
    @Test
    @Tag("full")
    void shouldDoTheSameBesideAnotherSimulationAsAlone() throws InterruptedException {
        final TreeMap<Long, Long> together = new Campaign(7, 10, WORKERS, 0, 1).tracing().run(() -> { }).traces();
        final TreeMap<Long, Long> alone = new Campaign(7, 10, 1, 0, 1).tracing().run(() -> { }).traces();
        assertEquals(4, alone.size());
        assertEquals(alone, together);
    }

    @Tag("soak")
    @Test
    void shouldDoTheSameInTwoProcessesWithTheSameSeed() throws IOException, InterruptedException {
        final String own = System.getProperty("java.home");
        assertEquals(traceIn(own), traceIn(own));
    }

    /** The other one is a JDK 17 or 25 beside this one, where there is one, or what {@code -Dsim.java.home} names. */
    @Tag("full")
    @Test
    void shouldDoTheSameOnAnotherJdkWithTheSameSeed() throws IOException, InterruptedException {
        final String own = System.getProperty("java.home");
        final String other = System.getProperty("sim.java.home", otherJdk(Path.of(own).toRealPath()));
        Assumptions.assumeTrue(other != null, "there is no other JDK");
        assertEquals(traceIn(own), traceIn(other));
    }

    private static String otherJdk(final Path own) throws IOException {
        final String wanted = Runtime.version().feature() < 25 ? "25" : "17";
        for (final Path directory : List.of(own.resolveSibling("."), Path.of("/usr/lib/jvm"))) {
            if (!Files.isDirectory(directory)) {
                continue;
            }
            try (Stream<Path> homes = Files.list(directory)) {
                for (final Path home : homes.sorted().toList()) {
                    final Path release = home.resolve("release");
                    if (Files.isExecutable(home.resolve("bin").resolve("java")) && Files.isReadable(release) &&
                        Files.readString(release).matches("(?s).*JAVA_VERSION=\"" + wanted + "[.\"].*")) {
                        return home.toString();
                    }
                }
            }
        }
        return null;
    }

    private static String traceIn(final String javaHome) throws IOException, InterruptedException {
        final List<String> command = new ArrayList<>();
        command.add(javaHome + File.separator + "bin" + File.separator + "java");
        for (final String flag : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
            if (flag.startsWith("--add-") || flag.startsWith("--enable-native") || flag.startsWith("-Xmx")) {
                command.add(flag);
            }
        }
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Simulate.class.getName(), "--seeds", "7..8", "--trace"));
        final Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
        final String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        final List<String> traces = output.lines().filter(line -> line.startsWith("seed ")).toList();
        assertTrue(traces.size() == 2, output);
        return String.join("\n", traces);
    }
}

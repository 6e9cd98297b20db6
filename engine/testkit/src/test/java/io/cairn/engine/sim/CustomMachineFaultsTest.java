package io.cairn.engine.sim;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.Timers;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Custom machines with timers and long replies, and under floods, full volumes and sick disks. {@code -Dsim.runs} gives each case more seeds. */
@Tag("full")
final class CustomMachineFaultsTest {
    private static final Predicate<FaultMix> SINGLE_NODE = mix -> mix.variant().isSingleNode() && !mix.variant().hasVolume();
    private static final Predicate<FaultMix> SMALL_VOLUME = mix -> mix.variant().isSingleNode() && mix.variant().hasVolume();
    private static final Predicate<FaultMix> THREE_MEMBERS = mix -> mix.members() == 3 && mix.weak() == 0 && !mix.isQuorumAlone();

    private static Coverage run(final Predicate<FaultMix> fits, final Supplier<MachineUnderTest> machine) {
        final Coverage coverage = new Coverage();
        LongStream.iterate(Long.getLong("sim.first", 1), seed -> seed + 1).filter(seed -> fits.test(FaultMix.forSeed(seed)))
            .limit(Integer.getInteger("sim.runs", 1)).forEach(seed -> {
                final Simulation simulation = new Simulation(seed, machine.get(), Reduction.NONE);
                simulation.run();
                coverage.addAll(simulation.coverage());
            });
        return coverage;
    }

    private static Coverage runBank(final Predicate<FaultMix> fits, final Supplier<Bank> bank) {
        return run(fits, () -> new UserMachineUnderTest<>(simulation(bank)));
    }

    private static ClusterSimulation<Bank> simulation(final Supplier<Bank> bank) {
        return new ClusterSimulation<>("bank", bank)
            .commands(random -> new byte[] {(byte)random.nextInt(Bank.ACCOUNTS), (byte)random.nextInt(Bank.ACCOUNTS), (byte)random.nextInt(50)})
            .queries(random -> new byte[] {(byte)random.nextInt(Bank.ACCOUNTS)});
    }

    private static void assertReached(final Coverage coverage, final Coverage.Event... alternatives) {
        assertTrue(Stream.of(alternatives).anyMatch(event -> coverage.count(event) > 0), coverage.toString());
    }

    @Test
    void shouldFireEveryTimerOnAFullVolume() {
        assertReached(run(SMALL_VOLUME, TimersUnderTest::new), Coverage.Event.WRITABLE_AFTER_DELETES);
    }

    @Test
    void shouldCloseWhileCommandsWaitForTheRoomThatASlowSnapshotFrees() {
        new Simulation(733355, new TimersUnderTest(), Reduction.NONE).run();
    }

    @Test
    void shouldFireEveryTimerUnderFloodsAndBesideASickDisk() {
        final Coverage coverage = run(THREE_MEMBERS.and(mix -> mix.variant().isSickDisk() && mix.bounds().floodMeanNs() > 0), TimersUnderTest::new);
        assertReached(coverage, Coverage.Event.FLOOD);
        assertReached(coverage, Coverage.Event.PROGRESS_BESIDE_A_HANGING_DISK, Coverage.Event.PROGRESS_BESIDE_A_FULL_SNAPSHOT_DISK);
    }

    @Test
    void shouldFillTheVolumeOfAUsersMachine() {
        assertReached(runBank(SMALL_VOLUME, RepeatingBank::new), Coverage.Event.VOLUME_FULL);
    }

    @Test
    void shouldEnlargeAVolumeThatIsTooSmallForAUsersMachine() {
        assertReached(runBank(SMALL_VOLUME, () -> new Bank() {
            @Override
            public void open(final StateMachineContext context) {
                if (context.tables().table("$large") == null) {
                    final UnsafeBuffer row = new UnsafeBuffer(new byte[2 << 20]);
                    new SplittableRandom(1).nextBytes(row.byteArray());
                    context.tables().create("$large").put(row, 0, 1, row, 0, row.capacity());
                }
            }
        }), Coverage.Event.VOLUME_ENLARGED);
    }

    @Test
    void shouldPassAMachineWithLongReplies() {
        final UnsafeBuffer padding = new UnsafeBuffer(new byte[3 << 20]);
        final int[] lengths = {20_000, padding.capacity(), 0, 0, 0, 0, 0, 0};
        final Set<String> seen = new HashSet<>();
        run(THREE_MEMBERS.and(mix -> mix.clients() >= 8), () -> new UserMachineUnderTest<>(simulation(() -> new Bank() {
            @Override
            public void apply(final LogEntry entry, final Reply reply) {
                super.apply(entry, reply);
                reply.append(padding, 0, lengths[entry.buffer().getByte(entry.offset())]);
            }

            @Override
            public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
                reply.append(padding, 0, lengths[request.getByte(offset)]);
            }
        }).answers(exchange -> seen.add(exchange.status() + " " + exchange.answer().length))));
        assertTrue(seen.containsAll(Set.of("0 20000", "0 20016", ApplyStatus.RESULT_TOO_LONG + " 0", ApplyStatus.REPLY_TOO_LONG + " 0")), "" + seen);
    }

    @Test
    void shouldPassAMachineWhoseTimerRepeatsForEver() {
        assertReached(runBank(THREE_MEMBERS, RepeatingBank::new), Coverage.Event.DIGESTS_COMPARED);
    }

    @Test
    void shouldPassAMachineThatAlwaysAsksForTicks() {
        assertReached(runBank(SINGLE_NODE, () -> new Bank() {
            @Override
            public boolean hasTimers() {
                return true;
            }

            @Override
            public long nextTimerMs() {
                return 0;
            }
        }), Coverage.Event.OPERATION_ACKNOWLEDGED);
    }

    @Test
    void shouldFailAMachineThatFiresTimersOnlyInCommands() {
        final String message = assertThrows(AssertionError.class, () -> runBank(SINGLE_NODE, () -> new RepeatingBank() {
            @Override
            public void apply(final LogEntry entry, final Reply reply) {
                super.tick(entry);
                super.apply(entry, reply);
            }

            @Override
            public void tick(final LogEntry entry) {
                // The mistake.
            }
        })).getMessage();
        assertTrue(message.contains("a timer starves") && message.contains("fire it in tick()"), message);
    }

    private static class RepeatingBank extends Bank implements TimedStateMachine {
        private Timers timers;

        @Override
        public void open(final StateMachineContext context) {
            timers = new Timers(context);
        }

        @Override
        public Timers timers() {
            return timers;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            super.apply(entry, reply);
            if (timers.count() == 0) {
                timers.schedule(1, entry.timestampMs());
            }
        }

        @Override
        public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
            timers.schedule(timerId, entry.timestampMs() + 1);
        }
    }
}

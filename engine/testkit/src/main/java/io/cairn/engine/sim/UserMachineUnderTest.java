package io.cairn.engine.sim;

import io.cairn.engine.EngineContext;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.replay.StateSum;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.memory.AnonymousExtentSource;
import io.cairn.wal.io.system.PosixMemory;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Checks one run of a user's state machine:
 * <ul>
 * <li>An entry gets the same reply on every member, in every replay, and from a reference machine that never restarts.
 * <li>Each client receives the reply that was computed for its entry.
 * <li>Log order respects real-time order, so the log is a linearization of the history.
 * <li>No command takes effect twice.
 * <li>No timer starves.
 * <li>Subscribers receive the reference machine's events, or an error.
 * <li>All members end in the same state, and the user's own checks pass.
 * </ul>
 *
 * <p>Single-threaded.
 *
 * @param <M> the type of the state machine under test.
 */
final class UserMachineUnderTest<M extends StateMachine> implements MachineUnderTest {
    private static final int PAGE_BYTES = 512;
    private static final int PAGES_MAX = 1 << 16;
    /** The production default, so that replies have the same limit. Without native code every connection would have to zero that much. */
    private static final int REPLY_RING_BYTES = PosixMemory.isAvailable() ? 16 << 20 : 1 << 20;
    private static final int ANSWER_MAX = REPLY_RING_BYTES / 8 - ReplyDescriptor.HEADER_LENGTH;
    /** Bounds the state of a machine that keeps something of every command. */
    private static final int FLOOD_COMMANDS_MAX = 2_000;
    private static final int REFERENCE = -1;

    private final ClusterSimulation<M> simulation;
    private final IntFunction<M> factory;
    private final AppliedHistory history = new AppliedHistory();
    private final Map<Integer, List<RecordingMachine>> machines = new HashMap<>();
    private final List<Exchange> exchanges = new ArrayList<>();
    private final TimerGate timers = new TimerGate();
    /** The commands that were sent but got no reply. */
    private final List<byte[]> unanswered = new ArrayList<>();
    private final Set<Long> withheldIndexes = new HashSet<>();
    private int floodCount;

    UserMachineUnderTest(final ClusterSimulation<M> simulation) {
        this(simulation, member -> simulation.newMachine());
    }

    /** @param factory creates a state machine for the member with the given id. */
    UserMachineUnderTest(final ClusterSimulation<M> simulation, final IntFunction<M> factory) {
        this.simulation = simulation;
        this.factory = factory;
    }

    /** Returns the highest machine version that any member has switched to, or 0 if none has switched. */
    int machineVersion() {
        return history.upgrades().isEmpty() ? 0 : history.upgrades().lastEntry().getValue();
    }

    @Override
    public void configure(final int member, final EngineContext context) {
        final List<RecordingMachine> made = new ArrayList<>();
        machines.put(member, made);
        context.set("reply.ring.size", Integer.toString(REPLY_RING_BYTES)).set("state.memory.max", Integer.toString(PAGES_MAX * PAGE_BYTES));
        context.stateMachine(simulation.name(), () -> {
            final RecordingMachine machine = new RecordingMachine(member, factory.apply(member), history, timers);
            made.add(machine);
            return machine.newProxy();
        });
    }

    @Override
    public Workload newWorkload(final int client, final SplittableRandom random, final LongSupplier clock, final Coverage coverage) {
        return new UserWorkload(client, random, clock);
    }

    @Override
    public byte[] floodCommand(final SplittableRandom random) {
        if (floodCount == FLOOD_COMMANDS_MAX) {
            return null;
        }
        floodCount++;
        return unanswered(simulation.drawCommand(random));
    }

    /** Records and returns a command whose reply is not checked. */
    byte[] unanswered(final byte[] command) {
        unanswered.add(command);
        return command;
    }

    @Override
    public boolean fitsSmallVolume() {
        return false;
    }

    @Override
    public boolean hasOwnFiles() {
        return history.hasOwnFiles;
    }

    @Override
    public void onTickWithheld(final long index) {
        withheldIndexes.add(index);
    }

    @Override
    public boolean hasTimers() {
        return timers.hasTimers();
    }

    @Override
    public void holdTimers() {
        timers.isClosed(true);
    }

    @Override
    public EventHistory events() {
        return history.events;
    }

    @Override
    public void verify(final List<Integer> members) {
        verifyStates(members);
        verifyOrder();
        verifyAnswers();
        verifyAtMostOnce();
        new Reference().run();
    }

    private void verifyAtMostOnce() {
        final Map<ByteBuffer, Integer> sent = new HashMap<>();
        Stream.concat(unanswered.stream(), exchanges.stream().filter(exchange -> !exchange.isQuery() && exchange.isApplied()).map(Exchange::request))
            .forEach(command -> sent.merge(ByteBuffer.wrap(command), 1, Integer::sum));
        history.entries().forEach((index, applied) -> {
            if (applied.command() != null && sent.merge(ByteBuffer.wrap(applied.command()), -1, Integer::sum) < 0) {
                throw new AssertionError("by entry " + index + ", " + Payloads.text(applied.command()) + " took effect more often than it was sent");
            }
        });
    }

    private void verifyStates(final List<Integer> members) {
        Long sum = null;
        for (final int member : members) {
            final long own = StateSum.ofFiles(activeMachine(member).machine());
            if (sum != null && sum != own) {
                throw new AssertionError("the states of members " + members.get(0) + " and " + member + " differ once all is quiet: the machine" +
                    " depends on something that is not in the log, its snapshot does not hold all of its state, or equal states write different" +
                    " snapshots");
            }
            sum = own;
        }
    }

    /** Returns the machine instance that the member is using. A second open instance may exist around a snapshot installation, but it is inactive. */
    private RecordingMachine activeMachine(final int member) {
        return machines.get(member).stream()
            .filter(machine -> !machine.isClosed())
            .max(Comparator.comparingLong(RecordingMachine::lastIndex))
            .orElseThrow();
    }

    /** Checks real-time order: an operation that starts after another has finished must not have an earlier log index. */
    private void verifyOrder() {
        final List<Exchange> byStart = new ArrayList<>(exchanges);
        byStart.removeIf(exchange -> !exchange.isApplied());
        byStart.sort(Comparator.comparingLong(Exchange::startNs));
        final PriorityQueue<Exchange> open = new PriorityQueue<>(Comparator.comparingLong(Exchange::endNs));
        Exchange latest = null;
        for (final Exchange exchange : byStart) {
            while (!open.isEmpty() && open.peek().endNs() < exchange.startNs()) {
                final Exchange ended = open.poll();
                latest = latest == null || ended.index() > latest.index() ? ended : latest;
            }
            if (latest != null && (exchange.isQuery() ? exchange.index() < latest.index() : exchange.index() <= latest.index())) {
                throw new AssertionError("not linearizable: " + exchange + ", after " + latest);
            }
            open.add(exchange);
        }
    }

    private void verifyAnswers() {
        final Set<Long> taken = new HashSet<>();
        for (final Exchange exchange : exchanges) {
            if (!exchange.isQuery() && exchange.isApplied()) {
                final AppliedHistory.Applied applied = history.get(exchange.index());
                if (applied == null || !Arrays.equals(applied.command(), exchange.request()) ||
                    !applied.hasReply(exchange.status(), exchange.answer())) {
                    throw new AssertionError(exchange + ", which is not what the machines were given or answered there");
                }
                if (!taken.add(exchange.index())) {
                    throw new AssertionError(exchange + ", as somebody else was");
                }
            }
        }
    }

    @Override
    public long operationCount() {
        return exchanges.size() + unanswered.size();
    }

    @Override
    public String replayCommand(final long seed) {
        return "the system properties sim.first=" + seed + " and sim.runs=1, or run(" + seed + ", 1)";
    }

    /** Replays the entire log on a fresh machine without faults, and compares its replies with those that the cluster gave. */
    private final class Reference {
        private final M machine = simulation.newMachine();
        private final StarvationChecker starvation = new StarvationChecker(machine, exchanges);
        private final LogEntry entry = new LogEntry();
        private final Reply reply = new Reply();
        private final UnsafeBuffer answer = new UnsafeBuffer(new byte[ANSWER_MAX]);
        private final Map<Long, List<Exchange>> queries = new HashMap<>();

        private void run() {
            for (final Exchange exchange : exchanges) {
                if (exchange.isQuery() && exchange.isApplied()) {
                    queries.computeIfAbsent(exchange.index(), index -> new ArrayList<>()).add(exchange);
                }
            }
            try (PageArena arena = new PageArena(new AnonymousExtentSource(false), PAGE_BYTES, 128, PAGES_MAX); machine) {
                final Tables tables = new Tables(arena);
                tables.listen(starvation);
                machine.open(new StateMachineContext().tables(tables).conclude());
                machine.restore(SnapshotSource.EMPTY);
                history.entries().forEach(this::apply);
                simulation.checkEvents(machine, history.events.verify());
            }
        }

        private void upgradeIfDue() {
            final Integer version = history.upgrades().get(entry.index());
            if (version != null) {
                final int fromVersion = entry.machineVersion();
                machine.upgrade(entry.rules(FeatureLevel.CURRENT, version), fromVersion);
            }
        }

        private void apply(final long index, final AppliedHistory.Applied applied) {
            final byte[] command = applied.command();
            final UnsafeBuffer buffer = new UnsafeBuffer(command == null ? new byte[0] : command);
            entry.wrap(index, applied.term(), applied.timestampMs(), buffer, 0, buffer.capacity());
            reply.wrap(answer, 0, ANSWER_MAX);
            starvation.beforeEntry(entry, command == null, withheldIndexes.contains(index));
            if (command == null) {
                machine.tick(entry.holdsTimers(applied.holdsTimers()));
                upgradeIfDue();
            } else {
                machine.apply(entry, reply);
                history.onApplied(REFERENCE, entry, reply);
            }
            starvation.afterEntry(entry, command == null);
            history.events.onReferenceApplied(entry);
            simulation.demand(machine);
            for (final Exchange query : queries.getOrDefault(index, List.of())) {
                reply.wrap(answer, 0, ANSWER_MAX);
                machine.query(new UnsafeBuffer(query.request()), 0, query.request().length, applied.timestampMs(), reply);
                if (reply.hasOverflowed()) {
                    reply.only(ApplyStatus.REPLY_TOO_LONG);
                }
                final byte[] own = Payloads.abbreviate(Payloads.copy(answer, reply.offset(), reply.length()));
                if (reply.status() != query.status() || !Arrays.equals(own, query.answer())) {
                    throw new AssertionError(query + "; the state there answers status " + reply.status() + " and " + Payloads.text(own));
                }
            }
        }
    }

    /** The workload of one client, which draws its requests from the user's generators. */
    private final class UserWorkload implements Workload {
        private final int client;
        private final SplittableRandom random;
        private final LongSupplier clock;
        private boolean isQuery;
        private byte[] request = {};
        private long startNs;

        private UserWorkload(final int client, final SplittableRandom random, final LongSupplier clock) {
            this.client = client;
            this.random = random;
            this.clock = clock;
        }

        @Override
        public void next(final int life) {
            timers.isClosed(false);
            request = simulation.drawQuery(random);
            isQuery = request != null;
            request = isQuery ? request : simulation.drawCommand(random);
            startNs = clock.getAsLong();
        }

        @Override
        public boolean isQuery() {
            return isQuery;
        }

        @Override
        public int encode(final MutableDirectBuffer buffer) {
            buffer.putBytes(0, request);
            return request.length;
        }

        @Override
        public void onAnswer(final long index, final int status, final DirectBuffer buffer, final int offset, final int length) {
            final Exchange exchange = new Exchange(
                client, isQuery, request, startNs, clock.getAsLong(), index, status, Payloads.copy(buffer, offset, length));
            exchanges.add(new Exchange(client, isQuery, request, startNs, exchange.endNs(), index, status, Payloads.abbreviate(exchange.answer())));
            simulation.checkExchange(exchange);
        }

        @Override
        public void onUnknown() {
            if (!isQuery) {
                unanswered.add(request);
            }
        }

        @Override
        public String toString() {
            return Payloads.text(request);
        }
    }
}

package io.cairn.engine.sim;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.history.Operation;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.wal.io.SimulatedCrash;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;

/**
 * Simulates an application that uses the blocking store API alongside the asynchronous clients. It runs transactions and local reads on
 * {@link Accounts}, {@link StoredRows} and the keys that are checked for linearizability. Single-threaded.
 */
final class Application {
    private static final int CLIENT_ID = 100;
    private static final long CALL_MAX_NS = 400 * Timeline.MS;
    private static final long PAUSE_MAX_NS = 10 * Timeline.MS;
    /** After this many attempts a transaction body does nothing, because the store sleeps in real time between retries. */
    private static final int ATTEMPTS_MAX = 3;

    private final List<SimulatedMember> members;
    private final FaultMix mix;
    private final SplittableRandom random;
    private final Coverage coverage;
    private final FeatureScenario.Host host;
    private final List<Operation> history;
    private final Accounts accounts;
    private final StoredRows rows;
    private StoreSession session;
    private long dueNs;

    Application(final SimulatedCluster.Shared shared, final FaultMix mix, final SplittableRandom random, final FeatureScenario.Host host) {
        this.mix = mix;
        this.random = random;
        this.host = host;
        members = shared.members();
        coverage = shared.coverage();
        history = shared.machine().history();
        accounts = new Accounts(random.split(), coverage);
        rows = new StoredRows(mix.variant(), random.split(), coverage);
    }

    /** Makes a blocking store call if one is due. The simulation advances during the call, at most until {@code untilNs}. */
    void step(final long untilNs) {
        if (host.simulatedNs() < dueNs) {
            return;
        }
        final SimulatedMember deposed = deposedLeader();
        if (deposed != null) {
            disconnect();
            session = new StoreSession(deposed, mix, host);
            coverage.add(Coverage.Event.READ_FROM_A_DEPOSED_LEADER);
        } else if (!connect()) {
            return;
        }
        final Runnable call = deposed == null ? this::call : () -> get(session.store());
        final boolean isAnswered = session.run(call, Math.min(untilNs, host.simulatedNs() + CALL_MAX_NS), coverage);
        dueNs = host.simulatedNs() + (isAnswered && rows.isLoading() ? 0 : random.nextLong(PAUSE_MAX_NS));
        if (!isAnswered) {
            disconnect();
        }
    }

    /** Returns a stale leader, meaning one that has committed less than another member, or null if there is none. */
    private SimulatedMember deposedLeader() {
        final long committed = members.stream().filter(SimulatedMember::isUp).mapToLong(member -> member.engine().committedIndex()).max().orElse(0);
        return members.stream()
            .filter(member -> member.isAwake() && member.engine().isLeader() && member.engine().committedIndex() < committed)
            .findFirst().orElse(null);
    }

    private boolean connect() {
        if (session != null && !session.isOpen()) {
            disconnect();
        }
        if (session == null) {
            final SimulatedMember member = members.get(random.nextInt(members.size()));
            if (member.isAwake() && member.engine().isServing() && member.engine().isLeader()) {
                session = new StoreSession(member, mix, host);
            }
        }
        return session != null && session.isAwake();
    }

    void disconnect() {
        CloseHelper.close(session);
        session = null;
    }

    private void call() {
        final KeyValueStore store = session.store();
        switch (rows.isLoading() && random.nextInt(8) > 0 ? 0 : random.nextInt(8)) {
            case 0, 1 -> rows.write(store);
            case 2, 3 -> rows.read(store);
            case 4 -> get(store);
            case 5 -> increment(store);
            default -> accounts.call(store);
        }
    }

    private void get(final KeyValueStore store) {
        final String key = random.nextInt(3) == 0 ? "n0" : "k" + random.nextInt(2);
        final long startNs = host.simulatedNs();
        final byte[] value = random.nextBoolean() ? store.get(Rows.bytes(key)) : getWithoutAllocation(Rows.bytes(key));
        record(Operation.Kind.GET, key, startNs, Operation.Outcome.OK, value == null ? null : Rows.text(value));
    }

    private byte[] getWithoutAllocation(final byte[] key) {
        final EmbeddedClient client = session.client();
        final int[] status = {(int)Math.min(0, client.get(0, new UnsafeBuffer(key), 0, key.length))};
        final byte[][] value = new byte[1][];
        while (client.inFlight() > 0) {
            client.poll((correlationId, answer, index, buffer, offset, length) -> {
                status[0] = answer;
                value[0] = answer == ApplyStatus.OK ? new KeyValueReplies().wrap(buffer, offset, length).value(new Bytes()).toArray() : null;
            }, 1);
        }
        if (status[0] < 0) {
            throw new KeyValueException(status[0] == ReplyStatus.BACK_PRESSURED ? ReplyStatus.UNAVAILABLE : status[0]);
        }
        return value[0];
    }

    /** Increments a counter in a transaction while the other clients increment the same key. */
    private void increment(final KeyValueStore store) {
        final byte[] key = Rows.bytes("n0");
        final long startNs = host.simulatedNs();
        final String result;
        try {
            result = transact(store, coverage, transaction -> {
                final String next = Long.toString(Accounts.number(transaction.get(key)) + 1);
                transaction.put(key, Rows.bytes(next));
                return next;
            });
        } catch (final RuntimeException | SimulatedCrash ex) {
            record(Operation.Kind.INCR, "n0", startNs, Operation.Outcome.UNKNOWN, null);
            throw ex;
        }
        if (result != null) {
            record(Operation.Kind.INCR, "n0", startNs, Operation.Outcome.OK, result);
        }
    }

    private void record(final Operation.Kind kind, final String key, final long startNs, final Operation.Outcome outcome, final String result) {
        final long endNs = outcome == Operation.Outcome.OK ? host.simulatedNs() : startNs;
        history.add(new Operation(CLIENT_ID, kind, key, null, null, 1, startNs, endNs, outcome, result, null));
    }

    /** Runs a transaction with a limited number of attempts. Returns the body's result, or null if no attempt committed. */
    static <T> T transact(final KeyValueStore store, final Coverage coverage, final Function<Transaction, T> body) {
        final int[] attempts = new int[1];
        final T result = store.transaction(transaction -> ++attempts[0] > ATTEMPTS_MAX ? null : body.apply(transaction));
        coverage.add(Coverage.Event.TRANSACTION_RETRIED, attempts[0] - 1);
        coverage.add(Coverage.Event.TRANSACTION_COMMITTED, result == null ? 0 : 1);
        return result;
    }

    void onRestored(final Rows restored) {
        rows.onRestored(restored);
    }

    /** Checks the account balances and stored rows in the final state. */
    void verify(final Rows state) {
        Accounts.verify(state);
        rows.verify(state);
    }
}

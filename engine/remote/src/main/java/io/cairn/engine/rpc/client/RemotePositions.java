package io.cairn.engine.rpc.client;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.PositionedAnswer;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.StreamPosition;
import io.cairn.fsm.command.CommandChanges;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;

/** Finds positions in a remote cluster, for one call with one deadline. Not thread-safe. */
public final class RemotePositions {
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(5);

    private final RemoteAgent agent;
    private final Runnable driver;
    private final long deadlineNs;

    /** @param driver runs while the caller waits: the agent in invoker mode, otherwise a no-op. */
    public RemotePositions(final RemoteAgent agent, final Runnable driver, final long timeoutNs) {
        this.agent = agent;
        this.driver = driver;
        deadlineNs = System.nanoTime() + timeoutNs;
    }

    /** Returns a position that includes every acknowledged write. It is requested like a watch, which finds a member that can serve it. */
    public StreamPosition current() {
        final ChangeFeed feed = ((RemoteChanges)agent.watch(Long.MAX_VALUE, CommandChanges.NO_TABLE, new byte[0], driver)).feed();
        try {
            feed.startForPosition();
            while (!feed.isFinished()) {
                driver.run();
                feed.await(leftNs());
            }
            if (feed.position() != null) {
                return feed.position();
            }
            if (feed.failure() == null) {
                throw new KeyValueException(ReplyStatus.CLOSED);
            }
            throw feed.exception();
        } finally {
            feed.end();
        }
    }

    /**
     * Runs a query between two reads of the position, because a reply carries no term. If both have one history and term, no entry was undone
     * between them, and every index from the first to the second has that term. Otherwise the query is repeated.
     *
     * @param query runs the query with the given timeout in nanoseconds.
     */
    public PositionedAnswer of(final LongFunction<MachineClient.Answer> query) {
        StreamPosition before = current();
        while (true) {
            final MachineClient.Answer answer = query.apply(leftNs());
            final long historyId = agent.historyId();
            final StreamPosition after = current();
            if (before.historyId() != after.historyId() || before.term() != after.term()) {
                before = after;
            } else if (historyId == after.historyId() && before.index() <= answer.index() && answer.index() <= after.index()) {
                return new PositionedAnswer(answer, new StreamPosition(historyId, answer.index(), after.term()));
            } else {
                // With ReadFrom.LOCAL, a member that lags has answered.
                LockSupport.parkNanos(Math.min(PAUSE_NS, leftNs()));
            }
        }
    }

    /** Returns the time until the deadline. Throws if there is none left, or the thread is interrupted. */
    private long leftNs() {
        if (Thread.currentThread().isInterrupted()) {
            throw new EngineException("the thread was interrupted while it waited for a member");
        }
        final long leftNs = deadlineNs - System.nanoTime();
        if (leftNs <= 0) {
            throw new KeyValueException(ReplyStatus.UNAVAILABLE, "no member has confirmed the position in time; check cairn cluster status");
        }
        return leftNs;
    }
}

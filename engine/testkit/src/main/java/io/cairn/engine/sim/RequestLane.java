package io.cairn.engine.sim;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.MachineClient.Answer;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import io.cairn.fsm.lease.LeaseCommands;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Carries the requests of a {@link SimulatedProcess} to the cluster, in order, through a {@link SimulatedClient}. Until it is healed, it refuses some
 * requests, reports others as unknown before they are sent, delays replies, and can stall. One thread at a time.
 */
final class RequestLane implements Workload {
    private static final long TIMEOUT_NS = 4_000 * Timeline.MS;
    private static final int FAULT_ONE_IN = 30;

    final SimulatedClient client;

    private final SimulatedProcess process;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final Deque<Request> queued = new ArrayDeque<>();
    /** For each lease, when its last grant or renewal was made whose success the process has been told. */
    private final Map<Long, Long> renewedNs = new HashMap<>();
    private Request current;
    private long stalledUntilNs;
    private boolean isHealed;

    private record Request(boolean isQuery, byte[] bytes, long madeNs, CompletableFuture<Answer> future) {
    }

    RequestLane(
        final int id, final SimulatedProcess process, final SplittableRandom random, final SimulatedCluster.Shared shared, final FaultMix mix) {
        this.process = process;
        this.random = random;
        timeline = shared.timeline();
        client = new SimulatedClient(id, random.split(), shared, mix, this);
        client.useLongestTimeout();
        client.stop();
    }

    MachineClient withTimeout(final long timeoutNs) {
        return new MachineClient() {
            @Override
            public CompletableFuture<Answer> commandAsync(final byte[] command) {
                return submit(false, command, timeoutNs);
            }

            @Override
            public CompletableFuture<Answer> queryAsync(final byte[] query) {
                return submit(true, query, timeoutNs);
            }

            @Override
            public <T> T await(final CompletableFuture<T> future) {
                if (!future.isDone()) {
                    process.await(future::isDone, SimulatedProcess.FOREVER);
                }
                try {
                    return future.join();
                } catch (final CompletionException ex) {
                    throw (RuntimeException)ex.getCause();
                }
            }

            @Override
            public void close() {
                // The lane ends with its process.
            }
        };
    }

    private CompletableFuture<Answer> submit(final boolean isQuery, final byte[] bytes, final long timeoutNs) {
        final Request request = new Request(isQuery, bytes, timeline.nowNs(), new CompletableFuture<>());
        if (isFaultDue()) {
            fail(request, ReplyStatus.UNAVAILABLE, 0);
        } else {
            queued.add(request);
            fail(request, ReplyStatus.UNKNOWN, isFaultDue() ? 0 : Math.min(timeoutNs, TIMEOUT_NS));
        }
        return request.future();
    }

    private boolean isFaultDue() {
        return !isHealed && random.nextInt(FAULT_ONE_IN) == 0;
    }

    private void fail(final Request request, final int status, final long delayNs) {
        process.send(() -> {
            if (!request.future().isDone()) {
                request.future().completeExceptionally(new KeyValueException(status));
            }
        }, delayNs);
    }

    void step() {
        while (!queued.isEmpty() && timeline.nowNs() - queued.peek().madeNs() > TIMEOUT_NS) {
            queued.remove();
        }
        if (queued.isEmpty() || timeline.nowNs() < stalledUntilNs) {
            client.stop();
        } else {
            client.resume();
        }
    }

    void stall(final long durationNs) {
        stalledUntilNs = timeline.nowNs() + durationNs;
    }

    void heal() {
        isHealed = true;
    }

    long renewedNs(final long leaseId) {
        return renewedNs.get(leaseId);
    }

    @Override
    public void next(final int life) {
        current = queued.remove();
        client.stop();
    }

    @Override
    public boolean isQuery() {
        return current.isQuery();
    }

    @Override
    public int encode(final MutableDirectBuffer buffer) {
        buffer.putBytes(0, current.bytes());
        return current.bytes().length;
    }

    @Override
    public void onAnswer(final long index, final int status, final DirectBuffer buffer, final int offset, final int length) {
        if (status < 0) {
            throw new AssertionError(this + " was refused: " + ReplyStatus.name(status));
        }
        final Request request = current;
        final Answer answer = new Answer(status, index, Payloads.copy(buffer, offset, length));
        process.send(() -> deliver(request, answer), isFaultDue() ? random.nextLong(1 + random.nextLong(LeaseScenario.TTL_NS)) : 0);
    }

    private void deliver(final Request request, final Answer answer) {
        final UnsafeBuffer bytes = new UnsafeBuffer(request.bytes());
        if (request.future().complete(answer) && answer.status() == ApplyStatus.OK && LeaseCommands.isCommand(bytes, 0, bytes.capacity())) {
            renewedNs.merge(bytes.getLong(MessageHeaderEncoder.ENCODED_LENGTH), request.madeNs(), Math::max);
        }
    }

    @Override
    public void onUnknown() {
        fail(current, ReplyStatus.UNKNOWN, 0);
    }

    @Override
    public String toString() {
        return "a " + (isQuery() ? "query" : "command") + " of a lease client, with " + queued.size() + " behind it";
    }
}

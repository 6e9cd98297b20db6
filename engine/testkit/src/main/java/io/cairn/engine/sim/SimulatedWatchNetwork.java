package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.rpc.client.WatchNetwork;
import io.cairn.engine.rpc.protocol.AdminFrames;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.server.ChangeService;
import io.cairn.engine.rpc.server.WatchReplies;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Connects the production watches of a client to the production change service of each member, in place of the gateway and Aeron. It delivers in
 * order. If it loses a reply, it ends the connection or goes on with the next. At times the client freezes. Single-threaded.
 */
final class SimulatedWatchNetwork implements WatchNetwork {
    private static final long TRANSIT_MAX_NS = 4 * Timeline.MS;
    private static final long REPLY_TIMEOUT_NS = 1_000 * Timeline.MS;
    private static final long FREEZE_MAX_NS = 300 * Timeline.MS;
    private static final int FREEZE_ONE_IN = 800;
    private static final int LOSS_ONE_IN = 150;
    /** The replies that fit into a client's stream. */
    private static final int UNREAD_MAX = 6;
    private static final int MESSAGE_BYTES_MAX = 1 << 16;
    private static final int WINDOW_BYTES = 256 << 10;

    private final List<SimulatedMember> members;
    private final SplittableRandom random;
    private final Coverage coverage;
    private final List<Call> calls = new ArrayList<>();
    private final List<Service> services = new ArrayList<>();
    private long nowNs;
    private long thawNs;
    private boolean isHealed;

    /** The change service of one start of a member. */
    private record Service(SimulatedMember member, StorageEngine engine, ChangeService changes) {
        boolean isGone() {
            return member.engine() != engine;
        }
    }

    private record Reply(long arrivalNs, byte[] bytes) {
    }

    SimulatedWatchNetwork(final List<SimulatedMember> members, final SplittableRandom random, final Coverage coverage) {
        this.members = members;
        this.random = random;
        this.coverage = coverage;
    }

    /** Sets whether the network loses no messages and the client never freezes. */
    void setHealed(final boolean value) {
        isHealed = value;
        thawNs = 0;
    }

    boolean isFrozen() {
        return nowNs < thawNs;
    }

    /** Runs the Sequencer's part of a member's service, after one of its duty cycles. */
    void onWork(final SimulatedMember member) {
        for (int i = 0; i < services.size(); i++) {
            if (services.get(i).member == member && !services.get(i).isGone()) {
                services.get(i).changes.doWork();
            }
        }
    }

    /** Moves the messages that are due, and runs the members' threads that read the log. */
    void step(final long timeNs) {
        nowNs = timeNs;
        if (!isHealed && random.nextInt(FREEZE_ONE_IN) == 0) {
            thawNs = nowNs + random.nextLong(FREEZE_MAX_NS);
        }
        services.removeIf(Service::isGone);
        for (final Service service : services) {
            if (service.member.isAwake() && random.nextBoolean()) {
                service.changes.catchUp();
            }
        }
        for (int i = calls.size() - 1; i >= 0 && !isFrozen(); i--) {
            if (!calls.get(i).step()) {
                calls.remove(i).isClosed = true;
            }
        }
    }

    private Service serviceOf(final SimulatedMember member) {
        for (final Service service : services) {
            if (service.engine == member.engine()) {
                return service;
            }
        }
        final Service started = new Service(member, member.engine(), EngineAccess.changeService(member.engine(), () -> nowNs));
        services.add(started);
        return started;
    }

    @Override
    public List<String> targets() {
        return IntStream.range(0, members.size()).mapToObj(Integer::toString).toList();
    }

    @Override
    public boolean isCurrent(final String target) {
        return Integer.parseInt(target) < members.size();
    }

    @Override
    public String targetAfter(final String failed, final int failureCount) {
        return Integer.toString((Integer.parseInt(failed) + 1) % members.size());
    }

    @Override
    public void enqueue(final String target, final boolean isTail, final Caller caller, final long timeNs) {
        calls.add(new Call(Integer.parseInt(target), caller));
    }

    @Override
    public void signal() {
        // The client's network runs in every step.
    }

    /** One request, and its replies on their way. */
    private final class Call implements WatchReplies {
        private final int memberId;
        private final Caller caller;
        private final Queue<Reply> replies = new ArrayDeque<>();
        private Service service;
        /** The request until it has arrived. */
        private byte[] unsent;
        private long arrivalNs;
        private long heardNs;
        private boolean isClosed;

        Call(final int memberId, final Caller caller) {
            this.memberId = memberId;
            this.caller = caller;
        }

        /** Returns false once the request has ended. */
        boolean step() {
            if (service == null) {
                return connect();
            }
            if (service.isGone() || nowNs - heardNs > REPLY_TIMEOUT_NS) {
                return lose();
            }
            if (unsent != null && nowNs >= arrivalNs && service.member.isAwake()) {
                final ChangesRequest request = ChangesRequest.decode(new UnsafeBuffer(unsent), 0, unsent.length);
                unsent = null;
                service.changes.submit(request, EngineAccess.control(service.engine), this);
            }
            return replies.isEmpty() || nowNs < replies.element().arrivalNs || !caller.isReady() || receive();
        }

        private boolean connect() {
            if (memberId >= members.size() || !members.get(memberId).isAwake() || !members.get(memberId).engine().isServing()) {
                return lose();
            }
            service = serviceOf(members.get(memberId));
            unsent = caller.request(new Connection(service.engine.historyId(), true, false, null, MESSAGE_BYTES_MAX, WINDOW_BYTES), nowNs);
            arrivalNs = nowNs + random.nextLong(TRANSIT_MAX_NS);
            heardNs = nowNs;
            return unsent != null;
        }

        private boolean receive() {
            final UnsafeBuffer reply = new UnsafeBuffer(replies.remove().bytes);
            final boolean isPushed = ChangesReply.isPushed(reply);
            if (!isHealed && random.nextInt(LOSS_ONE_IN) == 0) {
                coverage.add(Coverage.Event.PUSHED_BATCH_LOST, isPushed ? 1 : 0);
                return isPushed && random.nextBoolean() || lose();
            }
            heardNs = nowNs;
            caller.onReply(reply, nowNs);
            return isPushed;
        }

        private boolean lose() {
            caller.onLost("member " + memberId + " does not answer", false, nowNs);
            return false;
        }

        @Override
        public boolean isReady() {
            coverage.add(Coverage.Event.PUSH_MET_A_FULL_STREAM, replies.size() < UNREAD_MAX ? 0 : 1);
            return !isClosed && replies.size() < UNREAD_MAX;
        }

        @Override
        public void push(final DirectBuffer reply, final int length, final long timeNs) {
            if (replies.size() >= UNREAD_MAX) {
                throw new AssertionError("a member holds replies without a bound: member " + memberId + " pushes to a client that does not read");
            }
            coverage.add(Coverage.Event.BATCH_PUSHED);
            coverage.add(Coverage.Event.BATCH_PUSHED_ON_A_FULL_VOLUME, EngineAccess.isVolumeFull(service.engine) ? 1 : 0);
            complete(AdminFrames.copy(reply, length));
        }

        @Override
        public void complete(final byte[] reply) {
            replies.add(new Reply(nowNs + random.nextLong(TRANSIT_MAX_NS), reply));
        }
    }
}

package io.cairn.engine.rpc.server;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.RevocableVersion;
import io.cairn.engine.versions.RevocableVersions;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.Reply;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.threads.Threads;
import org.agrona.concurrent.UnsafeBuffer;

import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Pins versions (consistent views) for remote iterators and backups, and runs their queries. It uses its own thread, which exists only while there is
 * work or a pinned version, so readers take no time from the threads that commit.
 *
 * <p>A pinned version prevents pages from being reused, so iterators get {@value #VERSIONS_MAX}, and {@value #CLIENT_VERSIONS_MAX} per client. A
 * version that is unused for {@value #IDLE_S} seconds is released; a live client sends keep-alives more often than that. The versions of
 * streams count against neither limit. They join the node's {@link RevocableVersions}, which may take them away on any thread.
 *
 * <p>Thread-safe. Only the service's thread touches the versions.
 */
public final class VersionService implements AutoCloseable {
    private static final int VERSIONS_MAX = 128;
    private static final int CLIENT_VERSIONS_MAX = 32;

    /** Further versions for backups, so that iterators cannot keep the operator from taking one. */
    private static final int BACKUP_VERSIONS = 4;
    /** The most streams that are remembered. Beyond the idle ones, they are attended or have lost their versions. */
    private static final int STREAMS_MAX = 2 * RevocableVersions.NODE_IDLE_MAX;
    private static final long IDLE_S = 60;
    /** Bounds the memory of the requests that are not answered yet. */
    private static final long OPEN_BYTES_MAX = 160 << 20;
    /** What a request counts besides its query. The limit then admits all short requests that the holders of versions may have in flight. */
    private static final int REQUEST_BYTES = 16 << 10;
    private static final int REPLY_BYTES = 256 << 10;
    private static final long CLOSING_S = 30;

    private final Views views;
    private final Version.Source snapshots;
    private final LongSupplier appliedIndex;
    private final RevocableVersions revocable;
    /** Version ids must be unpredictable, because the id is all that a client needs to read a version. */
    private final SecureRandom ids = new SecureRandom();
    private final AtomicLong openBytes = new AtomicLong();
    private final Map<Long, PinnedVersion> versions = new HashMap<>();
    private final Map<Long, PinnedVersion> streams = new HashMap<>();
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, task -> Threads.daemon(task, "cairn-versions"));
    private final Reply reply = new Reply();
    /** Takes the answers of all versions, so that a short-lived one allocates no buffer. Null before the first query. */
    private UnsafeBuffer replyBuffer;
    private boolean isSweepScheduled;

    /** Pins the latest state. */
    @FunctionalInterface
    public interface Views {
        Version open(boolean isStream);
    }

    /**
     * @param snapshots opens a backup session; if it throws, the client is sent to another member.
     * @param appliedIndex supplies the applied index, which any new view includes.
     * @param revocable holds the versions of streams.
     */
    public VersionService(final Views views, final Version.Source snapshots, final LongSupplier appliedIndex, final RevocableVersions revocable) {
        this.revocable = revocable;
        this.views = views;
        this.snapshots = snapshots;
        this.appliedIndex = appliedIndex;
        executor.setKeepAliveTime(IDLE_S, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
    }

    /** Starts the thread now, and keeps it until the service is closed. */
    void keepThread() {
        executor.allowCoreThreadTimeOut(false);
        executor.prestartCoreThread();
    }

    /** A pinned version, its owner, and the time of its last use. */
    private static final class PinnedVersion {
        private final Version version;
        private final int kind;
        private final String client;
        /** Null unless the version is that of a stream. */
        private final StreamRead stream;
        private long lastUsedNs = System.nanoTime();

        PinnedVersion(final Version version, final int kind, final String client, final StreamRead stream) {
            this.stream = stream;
            this.kind = kind;
            this.client = client;
            this.version = version;
        }
    }

    /**
     * Queues a request for the service's thread. The caller must have waited for the entry or read index that a new version needs.
     *
     * @param request the request, or null if it was malformed.
     * @param client identifies the client, for the per-client limit.
     * @param answer called once, on any thread.
     */
    public void submit(final VersionRequest request, final String client, final Consumer<byte[]> answer) {
        if (request == null || openBytes.get() >= OPEN_BYTES_MAX) {
            answer.accept(refusal(request == null ? "malformed request" : "too many requests").encode());
            return;
        }
        final long bytes = REQUEST_BYTES + request.query().length;
        openBytes.addAndGet(bytes);
        // The executor queues a task before it starts a thread, so a request that is refused for lack of one may still come up later.
        final AtomicBoolean isTaken = new AtomicBoolean();
        final Consumer<Supplier<VersionReply>> end = outcome -> {
            if (!isTaken.getAndSet(true)) {
                openBytes.addAndGet(-bytes);
                answer.accept(outcome.get().encode());
            }
        };
        try {
            executor.execute(() -> end.accept(() -> reply(request, client)));
        } catch (final RejectedExecutionException ex) {
            end.accept(() -> refusal("member is shutting down"));
        } catch (final OutOfMemoryError noThread) {
            end.accept(() -> refusal("member cannot start a thread"));
        }
    }

    private static VersionReply refusal(final String why) {
        return VersionReply.empty(VersionReply.ELSEWHERE, why);
    }

    private VersionReply reply(final VersionRequest request, final String client) {
        try {
            return request.versionId() == 0 ? open(request, client) : read(request);
        } catch (final RuntimeException ex) {
            return refusal(String.valueOf(ex.getMessage()));
        }
    }

    /** A scan that ends with its first reply holds nothing afterwards, so the limits do not apply to it. */
    private VersionReply open(final VersionRequest request, final String client) {
        if (appliedIndex.getAsLong() < request.indexMin()) {
            return refusal(load());
        }
        final boolean isScan = request.kind() == VersionRequest.STATE && request.has(VersionRequest.LAST_IF_COMPLETE);
        final boolean isStream = request.kind() == VersionRequest.STATE && request.has(VersionRequest.REVOCABLE);
        final String noRoom = isStream ? lackOfRoomForStream() : lackOfRoom(request.kind(), client);
        if (noRoom != null && !isScan) {
            return refusal(noRoom);
        }
        final Version version = request.kind() == VersionRequest.SNAPSHOTS ? snapshots.open(request.indexMin()) : views.open(isStream);
        boolean isKept = false;
        try {
            final Version.Answer answer = query(version, request.query());
            if (request.isLast() || isScan && !hasMoreRows(answer)) {
                return success(0, version, answer, version.position());
            }
            if (noRoom != null) {
                return refusal(noRoom);
            }
            final long id = ids.nextLong(1, Long.MAX_VALUE);
            scheduleSweep();
            if (isStream) {
                final StreamRead read = new StreamRead(client, request.has(VersionRequest.ATTENDED));
                streams.put(id, new PinnedVersion(revocable.add(version, read), request.kind(), client, read));
            } else {
                versions.put(id, new PinnedVersion(version, request.kind(), client, null));
            }
            isKept = true;
            final String text = isStream ? VersionReply.REVOCABLE : "";
            return new VersionReply(VersionReply.OK, id, version.index(), answer.status(), text, answer.body(), version.position());
        } finally {
            if (!isKept) {
                version.close();
            }
        }
    }

    /** Returns why no further version can be kept for the client, or null if one can. */
    private String lackOfRoom(final int kind, final String client) {
        if (versions.values().stream().filter(pinned -> pinned.client.equals(client)).count() >= CLIENT_VERSIONS_MAX) {
            return "this client has " + CLIENT_VERSIONS_MAX + " iterators open at this member, which is the limit: close some";
        }
        return versions.size() >= VERSIONS_MAX + (kind == VersionRequest.SNAPSHOTS ? BACKUP_VERSIONS : 0) ? load() : null;
    }

    private String lackOfRoomForStream() {
        if (streams.size() >= STREAMS_MAX) {
            streams.values().removeIf(pinned -> pinned.version instanceof RevocableVersion version && version.endReason() != null);
        }
        return streams.size() >= STREAMS_MAX ? "this member serves " + STREAMS_MAX + " streams, which is the limit" : null;
    }

    private String load() {
        return "this member holds " + versions.size() + " versions for readers, and has applied entry " + appliedIndex.getAsLong();
    }

    private static boolean hasMoreRows(final Version.Answer answer) {
        return answer.status() == ApplyStatus.OK && new KeyValueReplies().wrap(answer.body(), 0, answer.body().capacity()).hasMore();
    }

    private VersionReply read(final VersionRequest request) {
        final Map<Long, PinnedVersion> holder = streams.containsKey(request.versionId()) ? streams : versions;
        final PinnedVersion pinned = holder.get(request.versionId());
        if (pinned == null) {
            return VersionReply.empty(VersionReply.GONE, "it was not read for too long, or the member has restarted");
        }
        // The gateway has checked the client's role against the kind, so a request must not reach a version of another kind.
        if (pinned.kind != request.kind()) {
            return VersionReply.empty(VersionReply.GONE, "it is of another kind");
        }
        pinned.lastUsedNs = System.nanoTime();
        try {
            return pinned.version instanceof RevocableVersion version ? readStream(request, version, pinned.stream) :
                success(request.versionId(), pinned.version, query(pinned.version, request.query()), null);
        } finally {
            if (request.isLast()) {
                holder.remove(request.versionId()).version.close();
            }
        }
    }

    private VersionReply readStream(final VersionRequest request, final RevocableVersion version, final StreamRead read) {
        final boolean isKeepAlive = request.query().length == 0;
        if (!isKeepAlive) {
            read.onRead();
        }
        final Version.Answer answer = version.tryRead(held -> query(held, request.query()));
        return answer == null ? VersionReply.empty(VersionReply.GONE, version.endReason().text) : success(request.versionId(), version, answer, null);
    }

    private Version.Answer query(final Version version, final byte[] query) {
        try {
            return query.length == 0 ? withoutBody(ApplyStatus.OK) : queryIntoSharedBuffer(version, query);
        } catch (final DamagedPageException ex) {
            // Other damage ends the version, because another member or a rebuilt state may have the page.
            if (version instanceof ViewVersion view && view.hasLostPages()) {
                return withoutBody(ReplyStatus.DAMAGED);
            }
            throw ex;
        }
    }

    /** The answer is valid until the next query of any version. A longer one needs the version's own buffer. */
    private Version.Answer queryIntoSharedBuffer(final Version version, final byte[] query) {
        if (version instanceof ViewVersion) {
            replyBuffer = replyBuffer != null ? replyBuffer : new UnsafeBuffer(new byte[REPLY_BYTES]);
            version.view().query(new UnsafeBuffer(query), 0, query.length, reply.wrap(replyBuffer, 0, REPLY_BYTES));
            if (reply.status() != ApplyStatus.REPLY_TOO_LONG) {
                return new Version.Answer(reply.status(), new UnsafeBuffer(replyBuffer, reply.offset(), reply.length()));
            }
        }
        return version.query(query);
    }

    private static Version.Answer withoutBody(final int status) {
        return new Version.Answer(status, new UnsafeBuffer(0, 0));
    }

    private static VersionReply success(final long id, final Version version, final Version.Answer answer, final StreamPosition position) {
        return new VersionReply(VersionReply.OK, id, version.index(), answer.status(), "", answer.body(), position);
    }

    /** One timer serves all versions. A timer for each would outlast its version, and short iterators would pile them up. */
    private void scheduleSweep() {
        if (!isSweepScheduled) {
            executor.schedule(this::sweep, IDLE_S / 4, TimeUnit.SECONDS);
            isSweepScheduled = true;
        }
    }

    private void sweep() {
        isSweepScheduled = false;
        if (!versions.isEmpty() || !streams.isEmpty()) {
            scheduleSweep();
        }
        releaseUnused(versions);
        releaseUnused(streams);
    }

    private static void releaseUnused(final Map<Long, PinnedVersion> held) {
        final long nowNs = System.nanoTime();
        for (final long id : List.copyOf(held.keySet())) {
            if (nowNs - held.get(id).lastUsedNs > TimeUnit.SECONDS.toNanos(IDLE_S)) {
                held.remove(id).version.close();
            }
        }
    }

    /** Releases all versions and stops serving requests. */
    @Override
    public void close() {
        boolean isInterrupted = Thread.interrupted();
        try {
            executor.submit(() -> {
                for (final Map<Long, PinnedVersion> held : List.of(versions, streams)) {
                    held.values().forEach(pinned -> pinned.version.close());
                    held.clear();
                }
            }).get(CLOSING_S, TimeUnit.SECONDS);
        } catch (final InterruptedException ex) {
            isInterrupted = true;
        } catch (final ExecutionException | TimeoutException | OutOfMemoryError ex) {
            // Any remaining views stay pinned until the process exits. If no thread could start, there are none.
        }
        executor.shutdownNow();
        Threads.keepInterrupt(isInterrupted);
    }
}

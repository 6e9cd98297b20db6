package io.cairn.engine.rpc.server;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.threads.Threads;

import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Pins versions (consistent views) for remote iterators and backups, and runs their queries. It uses its own thread, which exists only while there is
 * work or a pinned version, so readers take no time from the threads that commit.
 *
 * <p>A pinned version prevents pages from being reused, so iterators get {@value #VERSIONS_MAX}, and {@value #CLIENT_VERSIONS_MAX} per client. A
 * version that is unused for {@value #IDLE_S} seconds is released; a live client sends keep-alives more often than that.
 *
 * <p>Thread-safe. Only the service's thread touches the versions.
 */
public final class VersionService implements AutoCloseable {
    private static final int VERSIONS_MAX = 128;
    private static final int CLIENT_VERSIONS_MAX = 32;

    /** Further versions for backups, so that iterators cannot keep the operator from taking one. */
    private static final int BACKUP_VERSIONS = 4;
    private static final long IDLE_S = 60;
    private static final int REQUESTS_MAX = 1_024;
    private static final long CATCH_UP_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(100);
    private static final long CLOSING_S = 30;

    private final Supplier<Version> views;
    private final Version.Source snapshots;
    private final LongSupplier appliedIndex;
    /** Version ids must be unpredictable, because the id is all that a client needs to read a version. */
    private final SecureRandom ids = new SecureRandom();
    /** Requests that are not answered yet. The executor's queue also holds timers. */
    private final AtomicInteger openCount = new AtomicInteger();
    private final Map<Long, PinnedVersion> versions = new HashMap<>();
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, task -> Threads.daemon(task, "cairn-versions"));

    /**
     * @param views opens a view of the latest state.
     * @param snapshots opens a backup session; if it throws, the client is sent to another member.
     * @param appliedIndex supplies the applied index, which any new view includes.
     */
    public VersionService(final Supplier<Version> views, final Version.Source snapshots, final LongSupplier appliedIndex) {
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
        private long lastUsedNs = System.nanoTime();

        PinnedVersion(final Version version, final int kind, final String client) {
            this.kind = kind;
            this.client = client;
            this.version = version;
        }
    }

    /**
     * Queues a request for the service's thread.
     *
     * @param request the request, or null if it was malformed.
     * @param client identifies the client, for the per-client limit.
     * @param answer called once, on any thread.
     */
    public void submit(final VersionRequest request, final String client, final Consumer<byte[]> answer) {
        if (request == null || openCount.get() >= REQUESTS_MAX) {
            answer.accept(VersionReply.empty(VersionReply.ELSEWHERE, request == null ? "malformed request" : "too many requests").encode());
            return;
        }
        openCount.incrementAndGet();
        schedule(request, client, answer, 0);
    }

    /** A request for an entry that is not applied yet is rescheduled with backoff, so that it does not delay other requests. */
    private void schedule(final VersionRequest request, final String client, final Consumer<byte[]> answer, final long delayNs) {
        // The executor queues a task before it starts a thread, so a request that is refused for lack of one may still come up later.
        final AtomicBoolean isTaken = new AtomicBoolean();
        try {
            executor.schedule(() -> {
                if (isTaken.getAndSet(true)) {
                    return;
                }
                if (request.versionId() == 0 && appliedIndex.getAsLong() < request.indexMin() && 2 * delayNs < CATCH_UP_NS) {
                    schedule(request, client, answer, Math.max(PAUSE_NS, 2 * delayNs));
                } else {
                    openCount.decrementAndGet();
                    answer.accept(reply(request, client).encode());
                }
            }, delayNs, TimeUnit.NANOSECONDS);
        } catch (final RejectedExecutionException ex) {
            answer.accept(VersionReply.empty(VersionReply.ELSEWHERE, "member is shutting down").encode());
        } catch (final OutOfMemoryError noThread) {
            if (!isTaken.getAndSet(true)) {
                openCount.decrementAndGet();
                answer.accept(VersionReply.empty(VersionReply.ELSEWHERE, "member cannot start a thread").encode());
            }
        }
    }

    private VersionReply reply(final VersionRequest request, final String client) {
        try {
            long id = request.versionId();
            if (id == 0) {
                if (versions.values().stream().filter(pinned -> pinned.client.equals(client)).count() >= CLIENT_VERSIONS_MAX) {
                    return VersionReply.empty(VersionReply.ELSEWHERE,
                        "this client has " + CLIENT_VERSIONS_MAX + " iterators open at this member, which is the limit: close some");
                }
                final int versionsMax = VERSIONS_MAX + (request.kind() == VersionRequest.SNAPSHOTS ? BACKUP_VERSIONS : 0);
                if (versions.size() >= versionsMax || appliedIndex.getAsLong() < request.indexMin()) {
                    return VersionReply.empty(VersionReply.ELSEWHERE, "this member holds " + versions.size() +
                        " versions for readers, and has applied entry " + appliedIndex.getAsLong());
                }
                id = ids.nextLong(1, Long.MAX_VALUE);
                versions.put(id, new PinnedVersion(
                    request.kind() == VersionRequest.SNAPSHOTS ? snapshots.open(request.indexMin()) : views.get(),
                    request.kind(), client));
                awaitEnd(id);
            }
            // The gateway has checked the client's role against the kind, so a request must not reach a version of another kind.
            if (versions.containsKey(id) && versions.get(id).kind != request.kind()) {
                return VersionReply.empty(VersionReply.GONE, "it is of another kind");
            }
            final PinnedVersion pinned = request.isLast() ? versions.remove(id) : versions.get(id);
            return pinned != null ? reply(request, id, pinned) :
                VersionReply.empty(VersionReply.GONE, "it was not read for too long, or the member has restarted");
        } catch (final RuntimeException ex) {
            return VersionReply.empty(VersionReply.ELSEWHERE, String.valueOf(ex.getMessage()));
        }
    }

    private static VersionReply reply(final VersionRequest request, final long id, final PinnedVersion pinned) {
        pinned.lastUsedNs = System.nanoTime();
        try {
            final Version.Answer answer = request.query().length == 0 ? new Version.Answer(0, VersionReply.empty(0, "").body()) :
                pinned.version.query(request.query());
            final StreamPosition position = request.versionId() == 0 ? pinned.version.position() : null;
            return new VersionReply(VersionReply.OK, id, pinned.version.index(), answer.status(), "", answer.body(), position);
        } catch (final DamagedPageException ex) {
            // Other damage ends the version, because another member or a rebuilt state may have the page.
            if (pinned.version instanceof ViewVersion view && view.hasLostPages()) {
                return new VersionReply(VersionReply.OK, id, view.index(), ReplyStatus.DAMAGED, "", VersionReply.empty(0, "").body(), null);
            }
            throw ex;
        } finally {
            if (request.isLast()) {
                pinned.version.close();
            }
        }
    }

    private void awaitEnd(final long id) {
        executor.schedule(() -> {
            final PinnedVersion pinned = versions.get(id);
            if (pinned != null && System.nanoTime() - pinned.lastUsedNs > TimeUnit.SECONDS.toNanos(IDLE_S)) {
                versions.remove(id);
                pinned.version.close();
            } else if (pinned != null) {
                awaitEnd(id);
            }
        }, IDLE_S / 2, TimeUnit.SECONDS);
    }

    /** Releases all versions and stops serving requests. */
    @Override
    public void close() {
        boolean isInterrupted = Thread.interrupted();
        try {
            executor.submit(() -> {
                versions.values().forEach(pinned -> pinned.version.close());
                versions.clear();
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

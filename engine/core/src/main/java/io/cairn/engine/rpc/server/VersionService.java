package io.cairn.engine.rpc.server;

import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.fsm.ReadView;

import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Holds versions for clients of other processes, and answers what they ask of them. A thread does it that is there while there is something to do
 * or to hold, so that no reader takes time from the threads that commit.
 *
 * <p>A version keeps pages from being used again. There are {@value #VERSIONS_MAX} at most, {@value #CLIENT_VERSIONS_MAX} for each client.
 * One that nobody asks for {@value #IDLE_S} seconds is let go: a client that lives asks before that.
 *
 * <p>Thread safe; the versions belong to the thread.
 */
public final class VersionService implements AutoCloseable {
    private static final int VERSIONS_MAX = 128;
    private static final int CLIENT_VERSIONS_MAX = 32;
    private static final long IDLE_S = 60;
    private static final int QUESTIONS_MAX = 1_024;
    private static final long CATCH_UP_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(100);
    private static final long CLOSING_S = 30;

    private final Supplier<ReadView> views;
    private final Version.Source snapshots;
    private final LongSupplier appliedIndex;
    /** Unpredictable, because the id is all that a client needs to read a version. */
    private final SecureRandom ids = new SecureRandom();
    private final Map<Long, Held> versions = new HashMap<>();
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, VersionService::newThread);

    /**
     * @param views        of the newest state.
     * @param snapshots    opens a backup session; if it throws, the client is sent to another member.
     * @param appliedIndex last entry that a new view includes at least.
     */
    public VersionService(final Supplier<ReadView> views, final Version.Source snapshots, final LongSupplier appliedIndex) {
        this.views = views;
        this.snapshots = snapshots;
        this.appliedIndex = appliedIndex;
        executor.setKeepAliveTime(IDLE_S, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
    }

    private static Thread newThread(final Runnable task) {
        final Thread thread = new Thread(task, "cairn-versions");
        thread.setDaemon(true);
        return thread;
    }

    /** A version, and when somebody asked for it last. */
    private static final class Held {
        private final Version version;
        private final int kind;
        private final String client;
        private long askedNs = System.nanoTime();

        Held(final Version version, final int kind, final String client) {
            this.kind = kind;
            this.client = client;
            this.version = version;
        }
    }

    /**
     * Answer, soon.
     *
     * @param request of a client; null where its bytes were none.
     * @param client  tells it from other clients.
     * @param answer  called once, on any thread.
     */
    public void ask(final VersionRequest request, final String client, final Consumer<byte[]> answer) {
        if (request == null || executor.getQueue().size() > QUESTIONS_MAX) {
            answer.accept(VersionReply.without(VersionReply.ELSEWHERE, request == null ? "malformed request" : "too many requests").encode());
            return;
        }
        try {
            executor.execute(() -> answer.accept(reply(request, client).encode()));
        } catch (final RejectedExecutionException ex) {
            answer.accept(VersionReply.without(VersionReply.ELSEWHERE, "member is shutting down").encode());
        }
    }

    private VersionReply reply(final VersionRequest request, final String client) {
        try {
            long id = request.versionId();
            if (id == 0) {
                if (versions.values().stream().filter(held -> held.client.equals(client)).count() >= CLIENT_VERSIONS_MAX) {
                    return VersionReply.without(VersionReply.ELSEWHERE,
                        "this client has " + CLIENT_VERSIONS_MAX + " iterators open at this member, which is the limit: close some");
                }
                if (versions.size() >= VERSIONS_MAX || !catchesUp(request.leastIndex())) {
                    return VersionReply.without(VersionReply.ELSEWHERE, "this member holds " + versions.size() +
                        " versions for readers, and has applied entry " + appliedIndex.getAsLong());
                }
                id = ids.nextLong(1, Long.MAX_VALUE);
                versions.put(id, new Held(
                    request.kind() == VersionRequest.SNAPSHOTS ? snapshots.open(request.leastIndex()) : new ViewVersion(views.get()),
                    request.kind(), client));
                awaitEnd(id);
            }
            // The gateway has checked the client's role against the kind, so a request must not reach a version of another kind.
            if (versions.containsKey(id) && versions.get(id).kind != request.kind()) {
                return VersionReply.without(VersionReply.GONE, "it is of another kind");
            }
            final Held held = request.isLast() ? versions.remove(id) : versions.get(id);
            return held == null ? VersionReply.without(VersionReply.GONE, "it was not read for too long") : reply(request, id, held);
        } catch (final RuntimeException ex) {
            return VersionReply.without(VersionReply.ELSEWHERE, String.valueOf(ex.getMessage()));
        }
    }

    private static VersionReply reply(final VersionRequest request, final long id, final Held held) {
        held.askedNs = System.nanoTime();
        try {
            final Version.Answer answer = request.query().length == 0 ? new Version.Answer(0, VersionReply.without(0, "").body()) :
                held.version.query(request.query());
            return new VersionReply(VersionReply.OK, id, held.version.index(), answer.status(), "", answer.body());
        } finally {
            if (request.isLast()) {
                held.version.close();
            }
        }
    }

    private boolean catchesUp(final long index) {
        final long startNs = System.nanoTime();
        while (appliedIndex.getAsLong() < index) {
            if (System.nanoTime() - startNs > CATCH_UP_NS) {
                return false;
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
        return true;
    }

    private void awaitEnd(final long id) {
        executor.schedule(() -> {
            final Held held = versions.get(id);
            if (held != null && System.nanoTime() - held.askedNs > TimeUnit.SECONDS.toNanos(IDLE_S)) {
                versions.remove(id);
                held.version.close();
            } else if (held != null) {
                awaitEnd(id);
            }
        }, IDLE_S / 2, TimeUnit.SECONDS);
    }

    /** Every version is let go, and nothing is answered any more. */
    @Override
    public void close() {
        boolean isInterrupted = Thread.interrupted();
        try {
            executor.submit(() -> {
                versions.values().forEach(held -> held.version.close());
                versions.clear();
            }).get(CLOSING_S, TimeUnit.SECONDS);
        } catch (final InterruptedException ex) {
            isInterrupted = true;
        } catch (final ExecutionException | TimeoutException ex) {
            // The views that are left stay readable, and go with the process.
        }
        executor.shutdownNow();
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

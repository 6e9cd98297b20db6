package io.cairn.engine.net.tls;

import io.cairn.engine.client.EngineException;
import io.cairn.threads.Threads;
import org.agrona.concurrent.EpochClock;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * The {@code cairn-tls} thread of one node or client. It runs handshakes, which take milliseconds, so that the threads that carry messages never wait
 * for one. Handshakes between members have priority. Once a second it reloads changed files, and ends the sessions whose peer certificate has expired
 * or is no longer trusted. Thread-safe.
 */
public final class TlsService implements AutoCloseable {
    private static final int QUEUE_MAX = 256;
    private static final long TICK_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long CLOSE_TIMEOUT_MS = 1_000;

    /** Receives the service's log lines, on the service thread. */
    @FunctionalInterface
    public interface Log {
        /** Logs a warning, or a routine event if {@code isWarning} is false. */
        void log(boolean isWarning, String line);
    }

    private final CredentialSource source;
    private final Log log;
    private final EpochClock clock;
    private final Queue<TlsHandshake> members = new ArrayBlockingQueue<>(QUEUE_MAX);
    private final Queue<TlsHandshake> clients = new ArrayBlockingQueue<>(QUEUE_MAX);
    private final Thread thread = Threads.daemon(this::run, "cairn-tls");
    private final LongAdder keyUpdates = new LongAdder();
    private volatile long handshakes;
    private volatile long expiryMs = Long.MAX_VALUE;
    private volatile boolean isClosed;

    // Owned by the service's thread.
    private final List<TlsHandshake> finished = new ArrayList<>();
    private String lastProblem;

    /** Written by the service's thread. */
    private volatile String loggedProblem;

    /**
     * Reads the certificate files. The thread does not run until {@link #start}.
     *
     * @param member this member as its peers see it, or null for a client.
     * @throws EngineException if the files cannot be used.
     */
    public TlsService(final TlsSettings settings, final TlsPeer member, final Log log, final EpochClock clock) {
        source = new CredentialSource(settings, member != null, member == null ? null : member.host());
        this.log = log;
        this.clock = clock;
        onOwnChain(source.current().chain());
    }

    public void start() {
        thread.start();
    }

    /** Returns a token whose identity changes whenever the files are reloaded. */
    public Object version() {
        return source.current();
    }

    /**
     * Returns the nanoseconds until this process's certificate or its CA expires. With an application's {@code SSLContext}, returns
     * {@link Long#MAX_VALUE} until the first handshake.
     */
    public long timeToExpiryNs() {
        return TimeUnit.MILLISECONDS.toNanos(expiryMs - clock.time());
    }

    /** Returns true while the files cannot be used, or hold a certificate that peers will refuse. The log has the reason. */
    public boolean hasCertificateProblem() {
        return loggedProblem != null;
    }

    /** Returns the number of successful handshakes. */
    public long handshakeCount() {
        return handshakes;
    }

    /** Returns how many times sessions have replaced their sending keys. */
    public long keyUpdateCount() {
        return keyUpdates.sum();
    }

    void onKeyUpdate() {
        keyUpdates.increment();
    }

    /** Queues a handshake step. Returns false if the queue is full. */
    boolean submit(final TlsHandshake handshake) {
        final boolean isQueued = (handshake.end().isBetweenMembers() ? members : clients).offer(handshake);
        LockSupport.unpark(thread);
        return isQueued;
    }

    private void run() {
        long tickNs = System.nanoTime();
        while (!isClosed) {
            try {
                if (System.nanoTime() - tickNs >= 0) {
                    tickNs = System.nanoTime() + TICK_NS;
                    tick();
                }
                if (!runNext()) {
                    Thread.interrupted();
                    LockSupport.parkNanos(this, tickNs - System.nanoTime());
                }
            } catch (final OutOfMemoryError ex) {
                // This thread must survive. The affected session has failed and will be reopened.
                LockSupport.parkNanos(this, TICK_NS);
            }
        }
    }

    private boolean runNext() {
        final TlsHandshake handshake = members.isEmpty() ? clients.poll() : members.poll();
        if (handshake != null && handshake.step(source.current(), clock.time())) {
            finished.add(handshake);
            handshakes++;
            if (source.current().chain() == null) {
                onOwnChain(handshake.ownChain());
            }
        }
        return handshake != null;
    }

    private void tick() {
        final long nowMs = clock.time();
        final boolean isReloaded = reload(nowMs);
        finished.removeIf(handshake -> !handshake.recheck(source.current(), isReloaded, nowMs));
    }

    private boolean reload(final long nowMs) {
        boolean isReloaded = false;
        String problem;
        try {
            isReloaded = source.reload(nowMs);
            problem = source.problem(nowMs);
        } catch (final RuntimeException ex) {
            problem = "the previous certificates stay in use, because " + ex.getMessage();
        }
        if (isReloaded) {
            onOwnChain(source.current().chain());
            log.log(false, "reloaded the certificates; the own one is valid until " + Instant.ofEpochMilli(expiryMs));
        }
        // The certificate and the key are often replaced one after the other, so log a problem only if it lasts for two ticks.
        if (problem != null && problem.equals(lastProblem) && !problem.equals(loggedProblem)) {
            log.log(true, problem);
            loggedProblem = problem;
        }
        loggedProblem = problem == null ? null : loggedProblem;
        lastProblem = problem;
        return isReloaded;
    }

    private void onOwnChain(final X509Certificate[] chain) {
        if (chain != null) {
            expiryMs = source.current().ownExpiryMs(chain, clock.time());
        }
    }

    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(thread);
        Threads.join(thread, CLOSE_TIMEOUT_MS);
    }
}

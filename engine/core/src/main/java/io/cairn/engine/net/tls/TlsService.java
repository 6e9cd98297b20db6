package io.cairn.engine.net.tls;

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
 * The thread {@code cairn-tls} of one node or client. It runs handshakes, which take milliseconds, so that the threads that carry messages never
 * wait for one. Handshakes between members go first. Once a second it reloads changed files, and ends the sessions whose peer's certificate has
 * expired or is no longer trusted. Thread safe.
 */
public final class TlsService implements AutoCloseable {
    private static final int QUEUE_MAX = 256;
    private static final long TICK_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long CLOSE_TIMEOUT_MS = 1_000;

    /** Takes the lines that the service logs. Called on its thread. */
    @FunctionalInterface
    public interface Log {
        /** @param isWarning false for a routine event. */
        void log(boolean isWarning, String line);
    }

    private final CredentialSource source;
    private final boolean isMember;
    private final Log log;
    private final EpochClock clock;
    private final Queue<TlsHandshake> members = new ArrayBlockingQueue<>(QUEUE_MAX);
    private final Queue<TlsHandshake> clients = new ArrayBlockingQueue<>(QUEUE_MAX);
    private final Thread thread = new Thread(this::run, "cairn-tls");
    private final LongAdder keyUpdates = new LongAdder();
    private volatile long handshakes;
    private volatile long expiryMs = Long.MAX_VALUE;
    private volatile boolean isClosed;

    // Owned by the service's thread.
    private final List<TlsHandshake> finished = new ArrayList<>();
    private String lastProblem;
    private String loggedProblem;

    /**
     * Reads the files. Nothing runs before {@link #start}.
     *
     * @throws EngineException if they cannot be used.
     */
    public TlsService(final TlsSettings settings, final boolean isMember, final Log log, final EpochClock clock) {
        source = new CredentialSource(settings);
        this.isMember = isMember;
        this.log = log;
        this.clock = clock;
        onOwnChain(source.current().chain());
    }

    /** Starts the thread. */
    public void start() {
        thread.setDaemon(true);
        thread.start();
    }

    /** @return an object that is replaced whenever the files are reloaded. */
    public Object version() {
        return source.current();
    }

    /** @return ns until the own certificate or its CA expires; {@link Long#MAX_VALUE} before the first handshake of an application's context. */
    public long timeToExpiryNs() {
        return TimeUnit.MILLISECONDS.toNanos(expiryMs - clock.time());
    }

    /** @return the number of successful handshakes. */
    public long handshakeCount() {
        return handshakes;
    }

    /** @return how often a session has replaced its sending key. */
    public long keyUpdateCount() {
        return keyUpdates.sum();
    }

    void onKeyUpdate() {
        keyUpdates.increment();
    }

    /** @return false if the queue is full. */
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
                // The session concerned has failed and will be opened again, so this thread must survive.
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
            isReloaded = source.reload(isMember, nowMs);
            problem = isMember ? source.current().ownProblem(true, nowMs) : null;
        } catch (final RuntimeException ex) {
            problem = "the previous certificates stay in use, because " + ex.getMessage();
        }
        if (isReloaded) {
            onOwnChain(source.current().chain());
            log.log(false, "reloaded the certificates; the own one is valid until " + Instant.ofEpochMilli(expiryMs));
        }
        // Certificate and key are often replaced one after the other, so a problem is logged only if it lasts for two ticks.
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
            expiryMs = source.current().expiryMs(chain);
        }
    }

    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(thread);
        try {
            thread.join(CLOSE_TIMEOUT_MS);
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
    }
}

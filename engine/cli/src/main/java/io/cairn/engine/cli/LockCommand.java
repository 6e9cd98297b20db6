package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.lease.FencedLock;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.queue.QueueEntry;
import io.cairn.fsm.lease.LeaseRules;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Implements {@code cairn lock}, which holds a lock of a cluster while another program runs. */
@Command(
    name = "lock",
    description = "Waits for a lock of a cluster, runs a command while holding it, and exits with the command's code.",
    showEndOfOptionsDelimiterInUsageHelp = true,
    footer = {
        "",
        "Example: cairn lock --cluster 10.0.0.1:24000 nightly -- ./report.sh --all",
        "The command gets the fencing token in CAIRN_LOCK_TOKEN. If the lease is in doubt or lost, the command and its descendants get",
        "SIGTERM, then SIGKILL after a tenth of --ttl, and the exit code is 1. Nothing stops them if this process is paused or killed."
    })
final class LockCommand extends ClusterClientCommand implements Callable<Integer> {
    private static final long POLL_MS = 20;
    /** A lease cannot expire within this share of its time to live after it has come into doubt. */
    private static final int GRACE_PER_TTL = 10;

    @Option(names = "--ttl", paramLabel = "DURATION", defaultValue = "10s", converter = TtlOption.Millis.class,
        description = "How long the lock outlasts this process if it dies; at least 2s (default: ${DEFAULT-VALUE}).")
    private long ttlMs;

    @Option(names = "--wait", paramLabel = "DURATION", converter = TtlOption.Millis.class,
        description = "Fail if the lock is not acquired in this time (default: wait for ever).")
    private long waitMs = Long.MAX_VALUE;

    @Parameters(index = "0", paramLabel = "NAME", description = "The name of the lock.")
    private String name;

    @Parameters(index = "1..*", arity = "1..*", paramLabel = "COMMAND", description = "The program and its arguments, after --.")
    private List<String> command;

    @Override
    public Integer call() throws InterruptedException {
        checkArguments();
        final Interruption interruption = root.console().interruption();
        try (CairnClient client = connect(); Leases leases = Leases.of(client)) {
            interruption.deferExit(true);
            interruption.extendTimeout(TimeUnit.MILLISECONDS.toNanos(ttlMs / GRACE_PER_TTL));
            // Closing the leases releases the lock.
            return run(acquire(leases.grant(Duration.ofMillis(ttlMs)), interruption), interruption);
        }
    }

    private void checkArguments() {
        if (ttlMs < LeaseRules.TTL_MIN_MS || ttlMs > LeaseRules.TTL_MAX_MS) {
            throw usageError("--ttl is out of bounds; it takes 2s to 365d");
        }
        if (root.isJson()) {
            throw usageError("lock prints only what its command prints: it takes no --json");
        }
        // Java would pass such a word on with question marks in it.
        final Charset charset = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
        if (!command.stream().allMatch(word -> charset.newEncoder().canEncode(word))) {
            throw usageError("COMMAND is not text in this locale (" + charset + "): set LC_ALL=C.UTF-8");
        }
        parse(() -> QueueEntry.prefix(name));
    }

    /** A signal closes the lease, which ends the wait and leaves the queue at once. */
    private FencedLock acquire(final Lease lease, final Interruption interruption) throws InterruptedException {
        final Thread closer = new Thread(() -> {
            if (interruption.awaitRequest(Long.MAX_VALUE)) {
                lease.close();
            }
        }, "cairn-lock-signal");
        closer.setDaemon(true);
        closer.start();
        final FencedLock lock;
        try {
            lock = lease.tryLock(name, Duration.ofMillis(waitMs));
        } catch (final RuntimeException ex) {
            throw interruption.isRequested() ? new CliFailure("interrupted") : ex;
        } finally {
            closer.interrupt();
            closer.join();
        }
        if (lock == null) {
            throw new CliFailure("lock '" + name + "' is held by another; the command was not run: try again, or raise --wait");
        }
        return lock;
    }

    private int run(final FencedLock lock, final Interruption interruption) throws InterruptedException {
        if (interruption.isRequested()) {
            throw new CliFailure("interrupted");
        }
        final ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment().put("CAIRN_LOCK_TOKEN", Long.toString(lock.token()));
        final Process process;
        try {
            process = builder.start();
        } catch (final IOException ex) {
            throw new CliFailure(ex.getMessage() + "; check COMMAND", ex);
        }
        boolean hasExited = false;
        while (!hasExited) {
            hasExited = process.waitFor(POLL_MS, TimeUnit.MILLISECONDS);
            final Lease.State state = lock.lease().state();
            if (state != Lease.State.VALID || interruption.isRequested() && !hasExited) {
                stop(process);
                throw new CliFailure(state == Lease.State.VALID ? "interrupted" : "lock '" + name + "' " +
                    (state == Lease.State.LOST ? "was lost" : "could not be renewed in time") +
                    ", so the command was stopped if it still ran; check the cluster, or raise --ttl");
            }
        }
        return process.exitValue();
    }

    private void stop(final Process process) throws InterruptedException {
        final List<ProcessHandle> all = Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
        all.forEach(ProcessHandle::destroy);
        final long untilNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ttlMs / GRACE_PER_TTL);
        while (all.stream().anyMatch(ProcessHandle::isAlive) && System.nanoTime() - untilNs < 0) {
            Thread.sleep(POLL_MS);
        }
        all.stream().flatMap(each -> Stream.concat(Stream.of(each), each.descendants())).toList().forEach(ProcessHandle::destroyForcibly);
    }
}

package io.cairn.engine.cli.lock;

import io.cairn.engine.CairnClient;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Interruption;
import io.cairn.engine.cli.options.ClusterClientCommand;
import io.cairn.engine.cli.options.TtlOption;
import io.cairn.engine.lease.FencedLock;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.queue.QueueEntry;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.CloseHelper;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;

/** Implements {@code cairn lock}, which holds a lock of a cluster while another program runs. */
@Command(
    name = "lock",
    description = "Waits for a lock of a cluster, runs a command while holding it, and exits with the command's code.",
    showEndOfOptionsDelimiterInUsageHelp = true,
    footer = {
        "",
        "Example: cairn lock --cluster 10.0.0.1:24000 nightly -- ./report.sh --all",
        "The command gets the fencing token in CAIRN_LOCK_TOKEN. On SIGTERM, SIGINT or SIGHUP, the command and its descendants",
        "get SIGTERM, and the lock is kept until they have ended. If the lock is in doubt or lost, they get SIGTERM, then",
        "SIGKILL after a tenth of --ttl (at most 1s if it is lost), and the exit code is 1.",
        "Nothing stops them if this process is paused or killed."
    })
public final class LockCommand extends ClusterClientCommand implements Callable<Integer> {
    private static final int EXIT_CODE_MAX = 255;
    /** Another command may already run under a lost lock, however long the time to live is. */
    private static final long LOST_GRACE_MAX_MS = 1_000;
    /** A lease cannot expire within this share of its time to live after it has come into doubt. */
    private static final int GRACE_PER_TTL = 10;
    /** A signal to the process group can end the command before this process has noticed that signal. */
    private static final long SIGNAL_DELAY_MAX_NS = Duration.ofMillis(500).toNanos();
    /** How long a release may take, unless the lease is still valid. After that, the lease is left to expire. */
    private static final long RELEASE_MIN_MS = 2_000;

    @Option(names = "--ttl", paramLabel = "DURATION", defaultValue = "10s", converter = TtlOption.Millis.class,
        description = "How long the lock outlasts this process if it dies; at least 2s (default: ${DEFAULT-VALUE}).")
    private long ttlMs;

    @Option(names = "--wait", paramLabel = "DURATION", converter = WaitMillis.class,
        description = "Fail if the lock is not acquired in this time; 0 to take only a free lock (default: wait for ever).")
    private long waitMs = Long.MAX_VALUE;

    @Option(names = {"-E", "--busy-exit-code"}, paramLabel = "CODE", defaultValue = "1",
        description = "The exit code if another holds the lock after --wait; with 0 nothing is printed (default: ${DEFAULT-VALUE}).")
    private int busyExitCode;

    @Parameters(index = "0", paramLabel = "NAME", description = "The name of the lock.")
    private String name;

    @Parameters(index = "1..*", arity = "1..*", paramLabel = "COMMAND", description = "The program and its arguments, after --.")
    private List<String> command;

    /** Parses a duration that may be zero. */
    static final class WaitMillis implements ITypeConverter<Long> {
        @Override
        public Long convert(final String value) {
            try {
                return value.matches("0+(ns|us|ms|s|m|h|d)?") ? 0 : new TtlOption.Millis().convert(value);
            } catch (final TypeConversionException ex) {
                throw new TypeConversionException("'" + value + "' is not a time to wait: give 0, or at least 1ms with its unit, such as 30s");
            }
        }
    }

    @Override
    public Integer call() throws InterruptedException {
        checkArguments();
        final Interruption interruption = root.console().interruption();
        try (CairnClient client = connect()) {
            final Leases leases = Leases.of(client);
            interruption.deferExit(true);
            Lease lease = null;
            try {
                lease = leases.grant(Duration.ofMillis(ttlMs));
                final FencedLock lock = acquire(lease, interruption);
                return lock == null ? reportBusy() : run(lock, interruption);
            } finally {
                release(leases, lease != null && lease.state() == Lease.State.VALID ? ttlMs : RELEASE_MIN_MS);
            }
        }
    }

    /** Releases the lock. Without a cluster, that would take several timeouts of the client; closing the client then ends the attempt. */
    private static void release(final Leases leases, final long limitMs) throws InterruptedException {
        final Thread closer = new Thread(() -> CloseHelper.quietClose(leases), "cairn-lock-release");
        closer.setDaemon(true);
        closer.start();
        closer.join(limitMs);
    }

    private int reportBusy() {
        if (busyExitCode != 0) {
            root.console().printError("lock '" + name + "' is held by another; the command was not run: try again, or raise --wait");
        }
        return busyExitCode;
    }

    private void checkArguments() {
        if (busyExitCode < 0 || busyExitCode > EXIT_CODE_MAX) {
            throw usageError("--busy-exit-code is out of bounds; it takes 0 to " + EXIT_CODE_MAX);
        }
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

    /** Returns null if another holds the lock. A signal closes the lease, which ends the wait and leaves the queue at once. */
    private FencedLock acquire(final Lease lease, final Interruption interruption) throws InterruptedException {
        final Thread closer = new Thread(() -> {
            if (interruption.awaitRequest(Long.MAX_VALUE)) {
                lease.close();
            }
        }, "cairn-lock-signal");
        closer.setDaemon(true);
        closer.start();
        final AtomicBoolean isWaiting = new AtomicBoolean(true);
        lease.onStateChange(state -> {
            if (state == Lease.State.IN_DOUBT && isWaiting.get()) {
                root.console().warn("the cluster does not answer; still waiting for lock '" + name + "': check the cluster, or set --wait");
            }
        });
        final FencedLock lock;
        try {
            lock = lease.tryLock(name, Duration.ofMillis(waitMs));
        } catch (final RuntimeException ex) {
            throw interruption.isRequested() ? new CliFailure("interrupted") : ex;
        } finally {
            isWaiting.set(false);
            closer.interrupt();
            closer.join();
        }
        if (lock == null && lease.state() != Lease.State.VALID) {
            throw new CliFailure("the lease of lock '" + name + "' could not be renewed; the command was not run: check the cluster, or raise --ttl");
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
        interruption.extendTimeout(Long.MAX_VALUE);
        final CommandProcesses processes = new CommandProcesses(process);
        boolean hasEnded = false;
        while (!hasEnded) {
            hasEnded = processes.awaitEnd();
            final Lease.State state = lock.state();
            if (state != Lease.State.VALID) {
                interruption.exitWith(1);
                throw stop(processes, state);
            }
            final boolean hasLeftOrphans = hasEnded && processes.isAnyRunning();
            if (interruption.awaitRequest(hasLeftOrphans ? SIGNAL_DELAY_MAX_NS : 0)) {
                processes.terminate();
                hasEnded &= !hasLeftOrphans;
            }
        }
        interruption.exitWith(process.exitValue());
        return process.exitValue();
    }

    private CliFailure stop(final CommandProcesses processes, final Lease.State state) throws InterruptedException {
        if (state == Lease.State.LOST) {
            processes.stop(Math.min(ttlMs / GRACE_PER_TTL, LOST_GRACE_MAX_MS));
            return new CliFailure("lock '" + name + "' was lost, so the command was stopped if it still ran; unless someone deleted its key or " +
                "revoked its lease, check the cluster, or raise --ttl");
        }
        processes.stop(ttlMs / GRACE_PER_TTL);
        return new CliFailure(
            "lock '" + name + "' could not be renewed in time, so the command was stopped if it still ran; check the cluster, or raise --ttl");
    }
}

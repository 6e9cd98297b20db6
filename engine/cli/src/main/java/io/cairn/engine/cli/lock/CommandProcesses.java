package io.cairn.engine.cli.lock;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The program that {@code cairn lock} runs, and its descendants. They are listed while it runs, because a signal to the whole process group can end
 * it first, and an orphan cannot be traced to it. Not thread-safe.
 */
final class CommandProcesses {
    private static final long POLL_MS = 20;
    /** Listing reads the whole process table, so it is done only twice a second. */
    private static final long LIST_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Process process;
    /** Parents come before their children. */
    private final Set<ProcessHandle> known = new LinkedHashSet<>();
    private long listedNs = System.nanoTime();
    private boolean isTerminated;

    CommandProcesses(final Process process) {
        this.process = process;
        known.add(process.toHandle());
    }

    /** Waits briefly. Returns true if the program has ended and, after {@link #terminate}, its descendants too. */
    boolean awaitEnd() throws InterruptedException {
        if (System.nanoTime() - listedNs > LIST_NS) {
            list();
        }
        if (!isTerminated) {
            return process.waitFor(POLL_MS, TimeUnit.MILLISECONDS);
        }
        Thread.sleep(POLL_MS);
        return !isAnyRunning();
    }

    boolean isAnyRunning() {
        return process.isAlive() || known.stream().anyMatch(CommandProcesses::isRunning);
    }

    /** An orphan that has ended stays alive until it is reaped, which may never happen in a container. It has no command line by then. */
    private static boolean isRunning(final ProcessHandle handle) {
        final ProcessHandle.Info info = handle.info();
        return handle.isAlive() && info.command().or(info::commandLine).isPresent();
    }

    private void list() {
        known.removeIf(each -> !each.isAlive());
        final List<ProcessHandle> roots = known.stream().filter(each -> each.parent().filter(known::contains).isEmpty()).toList();
        roots.stream().filter(root -> root.pid() == process.pid() || isRunning(root)).flatMap(ProcessHandle::descendants).forEach(known::add);
        listedNs = System.nanoTime();
    }

    /** Sends SIGTERM to all, unless that was done before. */
    void terminate() {
        if (!isTerminated) {
            isTerminated = true;
            list();
            known.forEach(ProcessHandle::destroy);
        }
    }

    /** Sends SIGTERM, and SIGKILL to those that are left after the grace period. */
    void stop(final long graceMs) throws InterruptedException {
        terminate();
        final long startNs = System.nanoTime();
        boolean hasEnded = false;
        while (!hasEnded && System.nanoTime() - startNs < TimeUnit.MILLISECONDS.toNanos(graceMs)) {
            hasEnded = awaitEnd();
        }
        list();
        known.forEach(ProcessHandle::destroyForcibly);
    }
}

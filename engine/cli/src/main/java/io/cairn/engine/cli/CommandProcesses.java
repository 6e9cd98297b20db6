package io.cairn.engine.cli;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The program that {@code cairn lock} runs and, once it is asked to end, its descendants, which may outlive it. Not thread-safe. */
final class CommandProcesses {
    private static final long POLL_MS = 20;

    private final Process process;
    private final Set<ProcessHandle> ending = new LinkedHashSet<>();
    private boolean isTerminated;

    CommandProcesses(final Process process) {
        this.process = process;
    }

    /** Waits briefly. Returns true if all have ended. */
    boolean awaitEnd() throws InterruptedException {
        if (!isTerminated) {
            return process.waitFor(POLL_MS, TimeUnit.MILLISECONDS);
        }
        Thread.sleep(POLL_MS);
        return !process.isAlive() && ending.stream().noneMatch(CommandProcesses::isRunning);
    }

    /** An orphan that has ended stays alive until it is reaped, which may never happen in a container. It has no command line by then. */
    private static boolean isRunning(final ProcessHandle handle) {
        final ProcessHandle.Info info = handle.info();
        return handle.isAlive() && info.command().or(info::commandLine).isPresent();
    }

    /** Sends SIGTERM to all, unless that was done before. */
    void terminate() {
        if (!isTerminated) {
            isTerminated = true;
            ending.add(process.toHandle());
            process.descendants().forEach(ending::add);
            ending.forEach(ProcessHandle::destroy);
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
        ending.stream().flatMap(each -> Stream.concat(Stream.of(each), each.descendants())).toList().forEach(ProcessHandle::destroyForcibly);
    }
}

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ThreadFactory;

/**
 * Pins the threads of an embedded engine to cores, on Linux. Start the JVM as docs/tuning.md#pinning-threads-to-cores says, and give the engine's
 * context this factory:
 *
 * <pre>{@code
 * context.profile("low-latency").threadFactory(new PinnedThreads(Map.of("cairn-sequencer", 2, "cairn-applier", 3)));
 * }</pre>
 *
 * @param cores the core of each thread to pin, by the thread's name.
 */
public record PinnedThreads(Map<String, Integer> cores) implements ThreadFactory {
    @Override
    public Thread newThread(final Runnable task) {
        final Thread thread = new Thread(() -> {
            // The engine names a thread after creating it, so the name is read in the thread.
            final String name = Thread.currentThread().getName();
            final Integer core = cores.get(name);
            if (core != null && !pin(core)) {
                System.err.println("cannot pin " + name + " to core " + core);
            }
            // The engine needs the thread even if pinning has failed.
            task.run();
        });
        thread.setDaemon(true);
        return thread;
    }

    private static boolean pin(final int core) {
        try {
            final String id = Files.readSymbolicLink(Path.of("/proc/thread-self")).getFileName().toString();
            return new ProcessBuilder("taskset", "-pc", "" + core, id).start().waitFor() == 0;
        } catch (final IOException | InterruptedException ex) {
            return false;
        }
    }
}

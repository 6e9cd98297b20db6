package io.cairn.engine;

import io.cairn.threads.Threads;
import io.cairn.wal.io.system.PosixMemory;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Loads the native library and the engine's classes on a second core while the first engine of a JVM starts. Most of that start is class loading.
 *
 * <p>The classes are loaded but not initialized, so none of their code runs here, and a name that is missing from {@value #CLASS_LIST} or no longer
 * exists costs only time. {@code ClassPreloaderTest} keeps the list current.
 */
final class ClassPreloader extends Thread {
    /** A resource with one class per line, in the order of first use. The names are relative to {@link #ROOT}, so they survive shading. */
    static final String CLASS_LIST = "startup-classes.txt";
    static final String ROOT = ClassPreloader.class.getPackageName().substring(0, ClassPreloader.class.getPackageName().lastIndexOf('.') + 1);
    private static final AtomicBoolean HAS_STARTED = new AtomicBoolean();

    private volatile boolean isStopped;

    private ClassPreloader() {
        super("cairn-preload");
        setDaemon(true);
    }

    /** Starts preloading and returns the thread, or null if that has been done before or would not help. */
    static ClassPreloader startOnce() {
        if (HAS_STARTED.getAndSet(true) || Runtime.getRuntime().availableProcessors() < 2) {
            return null;
        }
        try {
            final ClassPreloader preloader = new ClassPreloader();
            preloader.start();
            return preloader;
        } catch (final OutOfMemoryError noThread) {
            return null;
        }
    }

    @Override
    public void run() {
        try (InputStream list = ClassPreloader.class.getResourceAsStream(CLASS_LIST)) {
            PosixMemory.isAvailable();
            final String[] names = list == null ? new String[0] : new String(list.readAllBytes(), StandardCharsets.US_ASCII).split("\n");
            for (int i = 0; i < names.length && !isStopped; i++) {
                load(ROOT + names[i].strip());
            }
        } catch (final IOException | RuntimeException | LinkageError | OutOfMemoryError ignore) {
            // The launching thread loads what it needs itself, and reports its own failures.
        }
    }

    private static void load(final String name) {
        try {
            Class.forName(name, false, ClassPreloader.class.getClassLoader());
        } catch (final ClassNotFoundException removed) {
            // The list is only a hint.
        }
    }

    /** Ends the thread after its current class, so that it does not outlive the launch. */
    void stopLoading() {
        isStopped = true;
        Threads.joinUninterruptibly(this);
    }
}

package io.cairn.threads;

/** Detects and pins virtual threads, with the API of JDK 17. */
public final class VirtualThreads {
    private static final Class<?> TYPE = findType();
    private static final StackWalker WALKER = StackWalker.getInstance();

    private VirtualThreads() {
    }

    public static boolean isCurrent() {
        return TYPE != null && TYPE.isInstance(Thread.currentThread());
    }

    /**
     * Runs an action that enters a monitor which the engine also needs, without letting this thread leave its carrier. Since JDK 24 a virtual thread
     * leaves it at a contended monitor. If the monitor then passes to that thread while all carriers are busy, every thread queued behind it waits
     * too. The JDK has no public method to pin a thread, but a native frame does, and a stack walk calls back from one.
     */
    public static void runPinned(final Runnable action) {
        if (!isCurrent()) {
            action.run();
            return;
        }
        WALKER.walk(frames -> {
            action.run();
            return null;
        });
    }

    private static Class<?> findType() {
        try {
            return Class.forName("java.lang.BaseVirtualThread", false, null);
        } catch (final ClassNotFoundException beforeJdk21) {
            return null;
        }
    }
}

package io.cairn.snapshot.cache;

/** Detects virtual threads without calling {@code Thread.isVirtual()}, which requires JDK 21. */
final class VirtualThreads {
    private static final Class<?> TYPE = findType();

    private VirtualThreads() {
    }

    static boolean isCurrent() {
        return TYPE != null && TYPE.isInstance(Thread.currentThread());
    }

    private static Class<?> findType() {
        try {
            return Class.forName("java.lang.BaseVirtualThread", false, null);
        } catch (final ClassNotFoundException beforeJdk21) {
            return null;
        }
    }
}

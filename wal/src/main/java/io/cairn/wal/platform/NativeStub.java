package io.cairn.wal.platform;

import com.kenai.jffi.Invoker;

import java.net.URL;

/**
 * Loads jffi's native library on a thread of its own. jffi tries only once in the life of the process, and fails in two cases that this thread
 * avoids. It unpacks the library through a channel that an interrupt closes, and it formats the library's name with the digits of the default
 * locale. Thread-safe.
 */
public final class NativeStub {
    private static boolean isTried;
    private static volatile Throwable failure;

    /** jffi also asks the thread's context class loader for its library. This one finds it whatever digits the name has. */
    private static final class AsciiDigits extends ClassLoader {
        AsciiDigits() {
            super(Invoker.class.getClassLoader());
        }

        @Override
        public URL getResource(final String name) {
            final char[] ascii = name.toCharArray();
            for (int i = 0; i < ascii.length; i++) {
                ascii[i] = Character.isDigit(ascii[i]) ? Character.forDigit(Character.digit(ascii[i], 10), 10) : ascii[i];
            }
            return super.getResource(new String(ascii));
        }
    }

    private NativeStub() {
    }

    /**
     * Returns jffi's invoker. Call it before any other use of jffi.
     *
     * @throws LinkageError if native code cannot be loaded.
     */
    public static synchronized Invoker invoker() {
        if (!isTried) {
            isTried = true;
            loadOnNewThread();
        }
        if (failure instanceof LinkageError first) {
            throw first;
        }
        return Invoker.getInstance();
    }

    private static void loadOnNewThread() {
        final Thread thread = new Thread(Invoker::getInstance, "cairn-native");
        thread.setContextClassLoader(new AsciiDigits());
        thread.setUncaughtExceptionHandler((ended, cause) -> failure = cause);
        try {
            thread.start();
        } catch (final OutOfMemoryError noThread) {
            // The caller then loads the library itself.
            return;
        }
        boolean wasInterrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (final InterruptedException ex) {
                wasInterrupted = true;
            }
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

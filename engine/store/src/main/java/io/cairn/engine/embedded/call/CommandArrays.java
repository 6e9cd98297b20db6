package io.cairn.engine.embedded.call;

import java.util.ArrayDeque;
import java.util.Deque;

/** Keeps the arrays of long commands between their uses. The stores of a process share them, so an idle store holds none. Thread-safe. */
final class CommandArrays {
    static final int KEPT_BYTES_MAX = 20 << 20;
    static final CommandArrays OF_PROCESS = new CommandArrays(KEPT_BYTES_MAX);

    private final Deque<byte[]> free = new ArrayDeque<>();
    private final int bytesMax;
    private long freeBytes;

    /** @param bytesMax the most that is kept. Older arrays, and a longer one, are left to the garbage collector. */
    CommandArrays(final int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Returns an array of at least this length. One that is too short is dropped, so that there are no more than were in use at once. */
    byte[] take(final int length) {
        final byte[] last = poll();
        return last != null && last.length >= length ? last : new byte[length + length / 8];
    }

    private synchronized byte[] poll() {
        final byte[] last = free.pollLast();
        freeBytes -= last == null ? 0 : last.length;
        return last;
    }

    synchronized void give(final byte[] array) {
        if (array.length <= bytesMax) {
            free.addLast(array);
            freeBytes += array.length;
            while (freeBytes > bytesMax) {
                freeBytes -= free.removeFirst().length;
            }
        }
    }

    synchronized void clear() {
        free.clear();
        freeBytes = 0;
    }
}

package io.cairn.engine.cli;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Reads lines as the bytes they are, without an encoding. A line that has arrived is handed out at once, however the rest trickles in. One thread.
 *
 * <p>A carriage return in front of a line feed is part of the line's end where all lines that are here when the first is read have one, as Windows
 * writes them. A line without one behind that is an error: what was read would have another meaning. Where the first line has none, or not all have
 * one, it is part of the line.
 */
final class ByteLines implements AutoCloseable {
    /** Longest line in bytes: any command with keys and values within their limits, escaped throughout, fits. */
    static final int LINE_BYTES_MAX = 128 << 20;

    private static final int INITIAL_BYTES = 256 * 1024;

    /** How lines end. */
    enum Ends {
        /** By what the first lines show. */
        AUTO,
        /** With a line feed; a carriage return is part of the line. */
        LF,
        /** With a line feed, and the carriage return before it, if there is one. */
        CRLF,
        /** With a carriage return. */
        CR
    }

    private final InputStream source;
    private final Ends ends;
    private byte[] buffer = new byte[INITIAL_BYTES];
    private int position;
    private int limit;
    private int start;
    private int end;
    private long number;
    private boolean isExhausted;
    private boolean leavesReturns;
    private long returnsCount;
    private long firstReturn;
    private Runnable beforeWaiting = () -> {
    };

    /** Over a stream, which is read ahead and closed with this. */
    ByteLines(final InputStream source, final Ends ends) {
        this.source = source;
        this.ends = ends;
        leavesReturns = ends == Ends.CRLF;
    }

    /**
     * Be told when the lines that have arrived are used up and more are waited for, as it may happen where they come through a pipe.
     *
     * @param task to run on the thread that reads, before it waits.
     */
    void beforeWaiting(final Runnable task) {
        beforeWaiting = task;
    }

    /**
     * Move to the next line.
     *
     * @return false at the end of the input; a last line without its end counts.
     * @throws IOException when the source fails, or a line is longer than {@link #LINE_BYTES_MAX}.
     */
    boolean next() throws IOException {
        final byte last = (byte)(ends == Ends.CR ? '\r' : '\n');
        int looked = position;
        while (!isExhausted) {
            for (int i = looked; i < limit; i++) {
                if (buffer[i] == last) {
                    return take(i, i + 1);
                }
            }
            looked = limit;
            if (limit == buffer.length) {
                looked -= makeRoom();
            }
            if (source.available() == 0) {
                beforeWaiting.run();
            }
            final int count = source.read(buffer, limit, buffer.length - limit);
            if (count < 0) {
                // A terminal reports the end only once.
                isExhausted = true;
                checkWhole();
                return limit > position && take(limit, limit);
            }
            limit += count;
        }
        return false;
    }

    private boolean take(final int lineEnd, final int nextPosition) throws IOException {
        start = position;
        end = lineEnd;
        position = nextPosition;
        number++;
        if (ends == Ends.AUTO || ends == Ends.CRLF) {
            takeReturn(nextPosition > lineEnd);
        }
        return true;
    }

    private void takeReturn(final boolean isEnded) throws IOException {
        final boolean hasReturn = end > start && buffer[end - 1] == '\r';
        if (number == 1 && ends == Ends.AUTO) {
            leavesReturns = hasReturn && isEnded && allHaveReturns();
        }
        if (hasReturn && leavesReturns) {
            end--;
        } else if (hasReturn) {
            firstReturn = returnsCount == 0 ? number : firstReturn;
            returnsCount++;
        } else if (leavesReturns && isEnded && ends == Ends.AUTO) {
            final long uneven = number--;
            throw new IOException("line " + uneven + " ends with a line feed alone, those before it with a carriage return too; use --line-ends=crlf "
                + "to strip carriage returns, or --line-ends=lf to keep them");
        }
    }

    private boolean allHaveReturns() {
        for (int i = position; i < limit; i++) {
            if (buffer[i] == '\n' && buffer[i - 1] != '\r') {
                return false;
            }
        }
        return true;
    }

    /** One line is all there is: does it hold others, as old Macintosh programs end them? */
    private void checkWhole() throws IOException {
        if (number > 0 || ends != Ends.AUTO) {
            return;
        }
        int rows = 0;
        boolean hasTab = false;
        for (int i = position; i <= limit; i++) {
            if (i == limit || buffer[i] == '\r') {
                rows += hasTab ? 1 : 0;
                hasTab = false;
            } else {
                hasTab |= buffer[i] == '\t';
            }
        }
        if (rows > 1) {
            throw new IOException(
                "there is no line feed, but there are carriage returns; use --line-ends=cr if they end lines, or --line-ends=lf");
        }
    }

    /** @return how far the bytes moved towards the front. */
    private int makeRoom() throws IOException {
        final int moved = position;
        if (moved > 0) {
            System.arraycopy(buffer, position, buffer, 0, limit - position);
        } else {
            if (buffer.length >= LINE_BYTES_MAX) {
                throw new IOException("line " + (number + 1) + " is longer than " + LINE_BYTES_MAX + " bytes");
            }
            buffer = Arrays.copyOf(buffer, buffer.length * 2);
        }
        limit -= moved;
        position = 0;
        return moved;
    }

    /** @return how many lines ended with a carriage return that is part of them, though nobody said so. */
    long returnsCount() {
        return returnsCount;
    }

    /** @return the number of the first of those. */
    long firstReturn() {
        return firstReturn;
    }

    /** @return how far the array is filled, this line and what was read ahead. */
    int limit() {
        return limit;
    }

    /** @return array that holds the line, until the next one. */
    byte[] buffer() {
        return buffer;
    }

    /** @return offset of the line. */
    int offset() {
        return start;
    }

    /** @return length of the line in bytes, without its end. */
    int length() {
        return end - start;
    }

    /** @return number of the line, from 1. */
    long number() {
        return number;
    }

    /** @return a copy of the line. */
    byte[] toArray() {
        return Arrays.copyOfRange(buffer, start, end);
    }

    @Override
    public void close() throws IOException {
        source.close();
    }
}

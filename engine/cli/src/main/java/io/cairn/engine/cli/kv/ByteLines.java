package io.cairn.engine.cli.kv;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Splits a stream into lines of raw bytes, without decoding them. Each line is returned as soon as it has arrived. Not thread-safe.
 *
 * <p>By default, CRLF is treated as the line terminator if all lines buffered at the first read end with it. A later line with a bare LF is then an
 * error, because the earlier lines may have been misread. Otherwise a carriage return is part of the line's data.
 */
final class ByteLines implements AutoCloseable {
    /** The maximum line length in bytes. It fits any command with valid key and value sizes, even if every byte is escaped. */
    static final int LINE_BYTES_MAX = 128 << 20;

    private static final int INITIAL_BYTES = 256 * 1024;

    /** The line terminator to expect. */
    enum LineEnding {
        /** Detect LF or CRLF from the first lines. */
        AUTO,
        /** A line feed ends a line, and a carriage return is data. */
        LF,
        /** A line feed ends a line, and a carriage return before it is removed. */
        CRLF,
        /** A carriage return ends a line. */
        CR
    }

    private final InputStream source;
    private final LineEnding lineEnding;
    private byte[] buffer = new byte[INITIAL_BYTES];
    private int position;
    private int limit;
    private int start;
    private int end;
    private long lineNumber;
    private boolean isExhausted;
    private boolean isStrippingCr;
    private long crLineCount;
    private long firstCrLine;
    private Runnable beforeWaiting = () -> {
    };

    /** Creates a reader that buffers the stream, and closes the stream when it is closed. */
    ByteLines(final InputStream source, final LineEnding lineEnding) {
        this.source = source;
        this.lineEnding = lineEnding;
        isStrippingCr = lineEnding == LineEnding.CRLF;
    }

    /** Sets a task that the reading thread runs just before it blocks for more input, for example from a pipe. */
    void beforeWaiting(final Runnable task) {
        beforeWaiting = task;
    }

    /**
     * Advances to the next line. The last line needs no terminator.
     *
     * @return false at the end of the input.
     * @throws IOException if reading fails, the line terminators are ambiguous, or a line exceeds {@link #LINE_BYTES_MAX}.
     */
    boolean next() throws IOException {
        final byte last = (byte)(lineEnding == LineEnding.CR ? '\r' : '\n');
        int looked = position;
        while (!isExhausted) {
            for (int i = looked; i < limit; i++) {
                if (buffer[i] == last) {
                    return acceptLine(i, i + 1);
                }
            }
            looked = limit;
            if (limit == buffer.length) {
                looked -= compactOrGrow();
            }
            if (source.available() == 0) {
                beforeWaiting.run();
            }
            final int count = source.read(buffer, limit, buffer.length - limit);
            if (count < 0) {
                // Remember the end of input, because a terminal reports it only once.
                isExhausted = true;
                rejectCrOnlyInput();
                return limit > position && acceptLine(limit, limit);
            }
            limit += count;
        }
        return false;
    }

    private boolean acceptLine(final int lineEnd, final int nextPosition) throws IOException {
        start = position;
        end = lineEnd;
        position = nextPosition;
        lineNumber++;
        if (lineEnding == LineEnding.AUTO || lineEnding == LineEnding.CRLF) {
            handleCr(nextPosition > lineEnd);
        }
        return true;
    }

    private void handleCr(final boolean isEnded) throws IOException {
        final boolean hasReturn = end > start && buffer[end - 1] == '\r';
        if (lineNumber == 1 && lineEnding == LineEnding.AUTO) {
            isStrippingCr = hasReturn && isEnded && allEndInCrLf();
        }
        if (hasReturn && isStrippingCr) {
            end--;
        } else if (hasReturn) {
            firstCrLine = crLineCount == 0 ? lineNumber : firstCrLine;
            crLineCount++;
        } else if (isStrippingCr && isEnded && lineEnding == LineEnding.AUTO) {
            final long uneven = lineNumber--;
            throw new IOException("line " + uneven + " ends with a line feed alone, those before it with a carriage return too; use --line-ends=crlf "
                + "to strip carriage returns, or --line-ends=lf to keep them");
        }
    }

    private boolean allEndInCrLf() {
        for (int i = position; i < limit; i++) {
            if (buffer[i] == '\n' && buffer[i - 1] != '\r') {
                return false;
            }
        }
        return true;
    }

    /** Throws if the input has no line feed but seems to contain several rows separated by carriage returns, as classic Mac OS wrote them. */
    private void rejectCrOnlyInput() throws IOException {
        if (lineNumber > 0 || lineEnding != LineEnding.AUTO) {
            return;
        }
        int rows = 0;
        boolean hasSeparator = false;
        for (int i = position; i <= limit; i++) {
            if (i == limit || buffer[i] == '\r') {
                rows += hasSeparator ? 1 : 0;
                hasSeparator = false;
            } else {
                hasSeparator |= buffer[i] == '\t' || buffer[i] == ',' || buffer[i] == ';';
            }
        }
        if (rows > 1) {
            throw new IOException(
                "there is no line feed, but there are carriage returns; use --line-ends=cr if they end lines, or --line-ends=lf");
        }
    }

    /** Compacts or grows the buffer. Returns how many bytes its contents moved towards the front. */
    private int compactOrGrow() throws IOException {
        final int moved = position;
        if (moved > 0) {
            System.arraycopy(buffer, position, buffer, 0, limit - position);
        } else {
            if (buffer.length >= LINE_BYTES_MAX) {
                throw new IOException("line " + (lineNumber + 1) + " is longer than " + LINE_BYTES_MAX + " bytes");
            }
            buffer = Arrays.copyOf(buffer, buffer.length * 2);
        }
        limit -= moved;
        position = 0;
        return moved;
    }

    /** Returns how many lines ended with a carriage return that auto-detection kept as data. */
    long crLineCount() {
        return crLineCount;
    }

    /** Returns the number of the first line whose trailing carriage return was kept as data. */
    long firstCrLine() {
        return firstCrLine;
    }

    /** Returns the end of the valid bytes in the buffer, including bytes read ahead of the current line. */
    int limit() {
        return limit;
    }

    /** Returns the buffer that holds the current line. It is valid only until the next call of {@link #next}. */
    byte[] buffer() {
        return buffer;
    }

    /** Returns the offset of the current line in the buffer. */
    int offset() {
        return start;
    }

    /** Returns the length of the current line in bytes, without its terminator. */
    int length() {
        return end - start;
    }

    /** Returns the number of the current line, starting at 1. */
    long lineNumber() {
        return lineNumber;
    }

    /** Returns a copy of the current line. */
    byte[] toArray() {
        return Arrays.copyOfRange(buffer, start, end);
    }

    @Override
    public void close() throws IOException {
        source.close();
    }
}

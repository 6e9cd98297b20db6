package io.cairn.bench.pause;

import org.agrona.CloseHelper;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Reads one number again and again from a file of the kernel, without allocating. Owned by one thread. */
final class KernelCounter implements AutoCloseable {
    /** The value while the file or the number is missing. */
    static final long UNKNOWN = -1;

    private final byte[] text = new byte[1_024];
    private final byte[] label;
    private final RandomAccessFile file;

    /** @param label the text before the number, which may be the space after another number. */
    KernelCounter(final Path path, final String label) {
        this.label = label.getBytes(StandardCharsets.US_ASCII);
        file = openIfPossible(path);
    }

    private static RandomAccessFile openIfPossible(final Path path) {
        try {
            return new RandomAccessFile(path.toFile(), "r");
        } catch (final IOException missing) {
            return null;
        }
    }

    long read() {
        final int length = readText();
        int matched = 0;
        int at = 0;
        for (; at < length && matched < label.length; at++) {
            matched = text[at] == label[matched] ? matched + 1 : 0;
        }
        long value = UNKNOWN;
        for (; at < length && Character.isDigit(text[at]); at++) {
            value = 10 * Math.max(0, value) + text[at] - '0';
        }
        return value;
    }

    private int readText() {
        if (file == null) {
            return 0;
        }
        try {
            file.seek(0);
            return file.read(text);
        } catch (final IOException gone) {
            return 0;
        }
    }

    @Override
    public void close() {
        CloseHelper.quietClose(file);
    }
}

package io.cairn.engine.export;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * Unpacks gzip data, which may be joined from several parts, and throws {@link ZipException} if bytes remain after the last part. Its superclass
 * takes whatever is not a valid header for the end of the data, and so would drop every part from a damaged one on. Not thread-safe.
 *
 * @hidden
 */
public final class GzipInput extends GZIPInputStream {
    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int TRAILER_BYTES = 8;

    /** Reads the first header. */
    public GzipInput(final InputStream packed) throws IOException {
        super(new Source(packed), BUFFER_BYTES);
    }

    @Override
    protected void fill() throws IOException {
        super.fill();
        ((Source)in).bytesSinceFill = 0;
    }

    @Override
    public int read(final byte[] target, final int offset, final int length) throws IOException {
        final int count = super.read(target, offset, length);
        if (count < 0 && (inf.getRemaining() + ((Source)in).bytesSinceFill > TRAILER_BYTES || in.read() >= 0)) {
            throw new ZipException("bytes remain after the last valid part");
        }
        return count;
    }

    /** Otherwise a buffer on top reads on, and loses what it has if the next read fails. */
    @Override
    public int available() {
        return 0;
    }

    /** Counts the bytes that were read for a trailer or a header, and not for the inflater. */
    private static final class Source extends FilterInputStream {
        private long bytesSinceFill;

        Source(final InputStream packed) {
            super(packed);
        }

        @Override
        public int read() throws IOException {
            final int value = in.read();
            bytesSinceFill += value < 0 ? 0 : 1;
            return value;
        }

        @Override
        public int read(final byte[] target, final int offset, final int length) throws IOException {
            final int count = in.read(target, offset, length);
            bytesSinceFill += Math.max(0, count);
            return count;
        }

        /** Java 17 looks for a further part only if more is available, which a pipe cannot promise. */
        @Override
        public int available() {
            return 1;
        }
    }
}

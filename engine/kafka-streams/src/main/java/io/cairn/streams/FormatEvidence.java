package io.cairn.streams;

import java.nio.ByteBuffer;

/**
 * Checks whether stored values look like the format that the store is being opened with. This is needed for tables of version 1, which do not record
 * the format of their values.
 */
final class FormatEvidence {
    /** Plausible timestamps lie between the years 1987 and 2248. A timestamp that is read one byte too early or too late falls outside this range. */
    private static final long LIKELY_MIN_MS = 1L << 39;
    private static final long LIKELY_MAX_MS = 1L << 43;
    private static final long POSSIBLE_MAX_MS = 1L << 47;
    private static final int VARINT_BYTES_MAX = 5;

    private final Layout layout;
    private boolean isRefuted;
    private boolean isImplausible;
    private boolean hasValues;
    private boolean hasPayload;

    FormatEvidence(final Layout layout) {
        this.layout = layout;
    }

    void add(final byte[] value) {
        hasValues = true;
        final int start = layout.format() == ValueFormat.HEADERS ? endOfHeaders(value) : 0;
        if (start < 0) {
            isRefuted = true;
        } else if (layout.kind() == Layout.Kind.SESSIONS) {
            // Session values have no timestamp to check. Empty headers prove nothing: they are one zero byte, and many plain values start with zero.
            isImplausible = true;
        } else if (value.length < start + Long.BYTES) {
            isRefuted = true;
        } else {
            final long timestamp = ByteBuffer.wrap(value).getLong(start);
            isRefuted |= timestamp < -1 || timestamp > POSSIBLE_MAX_MS;
            isImplausible |= timestamp < LIKELY_MIN_MS || timestamp > LIKELY_MAX_MS;
            hasPayload |= value.length > start + Long.BYTES;
        }
    }

    /** Returns the offset at which the headers end, or -1 if the value does not start with a zigzag varint length that fits in the value. */
    private static int endOfHeaders(final byte[] value) {
        long zigzag = 0;
        for (int i = 0; i < Math.min(VARINT_BYTES_MAX, value.length); i++) {
            zigzag |= (value[i] & 0x7FL) << 7 * i;
            if (value[i] >= 0) {
                final long end = i + 1 + (zigzag >>> 1);
                return (zigzag & 1) == 0 && end <= value.length ? (int)end : -1;
            }
        }
        return -1;
    }

    /** Returns true if at least one value is impossible in the expected format. */
    boolean isRefuted() {
        return isRefuted;
    }

    /** Returns true if there are no values, or if all have a plausible timestamp at the expected offset and at least one has bytes after it. */
    boolean isConfirmed() {
        if (!hasValues) {
            return true;
        }
        return !isRefuted && !isImplausible && hasPayload;
    }
}

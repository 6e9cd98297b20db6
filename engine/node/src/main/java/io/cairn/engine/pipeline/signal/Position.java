package io.cairn.engine.pipeline.signal;

import org.agrona.UnsafeApi;

@SuppressWarnings("unused")
class PositionLeftPadding {
    private long p00, p01, p02, p03, p04, p05, p06, p07, p08, p09, p10, p11, p12, p13, p14;
}

class PositionValue extends PositionLeftPadding {
    protected volatile long value;
}

@SuppressWarnings("unused")
class PositionRightPadding extends PositionValue {
    private long q00, q01, q02, q03, q04, q05, q06, q07, q08, q09, q10, q11, q12, q13, q14;
}

/**
 * A single-writer {@code long}, written with release and read with acquire semantics. It is padded to two cache lines, because the adjacent-line
 * prefetcher loads lines in pairs.
 */
public final class Position extends PositionRightPadding {
    /** Unsafe is used because each command sets a dozen positions, and a VarHandle is slow until C2 has compiled it. */
    private static final long VALUE_OFFSET = UnsafeApi.objectFieldOffset(PositionValue.class, "value");

    public Position(final long initial) {
        value = initial;
    }

    /** Reads the value. Everything that the writer did before setting it is then visible. */
    public long get() {
        return value;
    }

    /** Reads the value on the writer's own thread. */
    public long getPlain() {
        return value;
    }

    /** Publishes a value. Only the owning thread may call this. */
    public void set(final long newValue) {
        UnsafeApi.putLongRelease(this, VALUE_OFFSET, newValue);
    }
}

package io.cairn.engine.embedded;

import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.fsm.LiveState;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * The released name of {@link LiveReader}. Internal.
 *
 * @hidden
 */
public final class LocalReads extends LiveReader {
    /** Has the parameters of {@link LiveReader#LiveReader}. */
    public LocalReads(final Supplier<LiveState> states, final boolean needsReadIndex, final int pageBytesMax, final LongAdder readCount) {
        super(states, needsReadIndex, pageBytesMax, readCount);
    }
}

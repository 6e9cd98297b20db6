package io.cairn.snapshot.format;

import io.cairn.wal.io.Fallbacks;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

/**
 * The LZ4 implementation: native where its library loads, otherwise pure Java. Both write the same format. Only calls that every release of lz4-java
 * has are used, because Kafka may bring another one.
 */
final class Lz4 {
    private static final LZ4Factory FACTORY = factory();

    static final LZ4Compressor COMPRESSOR = FACTORY.fastCompressor();
    /** Checks the bounds of both buffers, whatever the input. */
    static final LZ4SafeDecompressor DECOMPRESSOR = FACTORY.safeDecompressor();

    private Lz4() {
    }

    private static LZ4Factory factory() {
        try {
            return LZ4Factory.nativeInstance();
        } catch (final LinkageError | AssertionError | RuntimeException unavailable) {
            Fallbacks.report("lz4", "the native LZ4 library did not load (" + unavailable + "), so pages are compressed more slowly, in Java;" +
                " set java.io.tmpdir to a writable directory that allows execution");
            return LZ4Factory.safeInstance();
        }
    }
}

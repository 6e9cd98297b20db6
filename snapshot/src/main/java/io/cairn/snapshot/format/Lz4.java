package io.cairn.snapshot.format;

import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.io.system.UnpackedLibraries;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

import java.util.Objects;

/**
 * Selects the LZ4 implementation: native if its library loads, otherwise pure Java. Both write the same format. Only methods present in every
 * lz4-java release are used, because Kafka may put another version on the class path.
 */
public final class Lz4 {
    private static final LZ4Factory FACTORY = factory();

    public static final LZ4Compressor COMPRESSOR = FACTORY.fastCompressor();
    /** The safe decompressor checks the bounds of both buffers, even for corrupt input. */
    public static final LZ4SafeDecompressor DECOMPRESSOR = FACTORY.safeDecompressor();

    private Lz4() {
    }

    /** Initializes this class, which throws an {@link Error} if no implementation loads. */
    static void load() {
        Objects.requireNonNull(FACTORY);
    }

    private static LZ4Factory factory() {
        try {
            return LZ4Factory.nativeInstance();
        } catch (final LinkageError | AssertionError | RuntimeException unavailable) {
            final boolean isRemoved = Lz4Classes.firstMissing("JNI") != null;
            Fallbacks.report("lz4", "the native LZ4 library did not load (" + unavailable + "), so pages are compressed more slowly, in Java" +
                (isRemoved ? "; " + Lz4Classes.REMEDY : Fallbacks.unpackAdvice("java.io.tmpdir")));
            return LZ4Factory.safeInstance();
        } finally {
            UnpackedLibraries.delete("liblz4-java-", System.getProperty("java.io.tmpdir"));
        }
    }
}

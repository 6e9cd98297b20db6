package io.cairn.snapshot.format;

import io.cairn.wal.io.system.Fallbacks;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Selects the LZ4 implementation: native if its library loads, otherwise pure Java. Both write the same format. Only methods present in every
 * lz4-java release are used, because Kafka may put another version on the class path.
 */
public final class Lz4 {
    private static final Path MAPPINGS = Path.of("/proc/self/maps");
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
            final LZ4Factory factory = LZ4Factory.nativeInstance();
            deleteExtractedLibrary();
            return factory;
        } catch (final LinkageError | AssertionError | RuntimeException unavailable) {
            final boolean isRemoved = Lz4Classes.firstMissing("JNI") != null;
            Fallbacks.report("lz4", "the native LZ4 library did not load (" + unavailable + "), so pages are compressed more slowly, in Java" +
                (isRemoved ? "; " + Lz4Classes.REMEDY : Fallbacks.unpackAdvice("java.io.tmpdir")));
            return LZ4Factory.safeInstance();
        }
    }

    /**
     * Deletes the temporary file from which the native library was loaded. lz4-java deletes it only on an orderly exit, and never cleans up a copy
     * that has a lock file, so each killed process would leak one.
     */
    private static void deleteExtractedLibrary() {
        try (Stream<String> mappings = Files.lines(MAPPINGS, StandardCharsets.ISO_8859_1)) {
            for (final String mapping : mappings.filter(line -> line.contains("/liblz4-java-") && line.endsWith(".so")).toList()) {
                final String library = mapping.substring(mapping.indexOf('/'));
                if (Files.deleteIfExists(Path.of(library + ".lck"))) {
                    Files.deleteIfExists(Path.of(library));
                }
            }
        } catch (final IOException | RuntimeException leftForTheExit) {
            // Without /proc, for example, lz4-java is left to delete the file at exit.
        }
    }
}

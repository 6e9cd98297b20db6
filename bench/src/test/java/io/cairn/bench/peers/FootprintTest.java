package io.cairn.bench.peers;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;

class FootprintTest {
    private static final int HELD_MIB = 128;

    /** Prints by how many MiB the footprint grows for one large array. */
    static final class Probe {
        private Probe() {
        }

        public static void main(final String[] args) {
            Footprint.memoryBytes();
            final long before = Footprint.memoryBytes();
            final byte[] held = new byte[HELD_MIB << 20];
            System.out.print(Footprint.memoryBytes() - before >> 20);
            Reference.reachabilityFence(held);
        }
    }

    @Tag("full")
    @Timeout(60)
    @ParameterizedTest
    @ValueSource(strings = {"G1", "Parallel", "Serial"})
    void shouldCountTheHeapOnceUnderEachCollector(final String collector) throws IOException {
        final Process probe = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx512m",
            "-XX:+Use" + collector + "GC", "-cp", System.getProperty("java.class.path"), Probe.class.getName())
            .redirectError(ProcessBuilder.Redirect.DISCARD).start();
        try {
            assertEquals(HELD_MIB, Long.parseLong(new String(probe.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)), HELD_MIB / 4.0);
        } finally {
            probe.destroyForcibly();
        }
    }
}

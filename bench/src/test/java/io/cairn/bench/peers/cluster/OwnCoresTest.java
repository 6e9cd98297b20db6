package io.cairn.bench.peers.cluster;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

@EnabledOnOs(OS.LINUX)
class OwnCoresTest {
    @Test
    void shouldReadTheKernelsListOfCores() {
        assertArrayEquals(new int[] {0, 1, 2, 8, 10, 11}, OwnCores.cores("0-2,8,10-11"));
    }

    @Test
    void shouldKeepClientAndServerApartAndGiveTheClientItsCoresBack() throws IOException {
        final int[] before = coresOf("thread-self");
        assumeTrue(before.length > 1, "needs two cores");
        final Process server = new ProcessBuilder("cat").start();
        try {
            final OwnCores cores = new OwnCores(server.toHandle());
            try (cores) {
                assertArrayEquals(new int[] {before[0]}, coresOf("thread-self"));
                assertArrayEquals(new int[] {before[before.length - 1]}, coresOf(Long.toString(server.pid())));
                assertThrows(IllegalStateException.class, OwnCores::requireTwo, "this thread has one core now");
            }
            assertArrayEquals(before, coresOf("thread-self"));
        } finally {
            server.destroy();
        }
    }

    private static int[] coresOf(final String process) throws IOException {
        return OwnCores.cores(Files.readAllLines(Path.of("/proc", process, "status")).stream().filter(line -> line.startsWith("Cpus_allowed_list"))
            .findAny().orElseThrow().split("\\s+")[1]);
    }
}

package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.CairnProcess;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Processes of their own: the JVM of the tests speaks IPv4 only. */
@Timeout(240)
@Tag("full")
final class KvOverIpv6Test {
    private static final Path ADDRESSES = Path.of("/proc/net/if_inet6");
    private static final String LOOPBACK = "00000000000000000000000000000001";

    @TempDir
    Path dir;

    @Test
    void shouldReachAMemberThatListensOnAnAddressOfIpv6() throws IOException, InterruptedException {
        assumeTrue(Files.isReadable(ADDRESSES) && Files.readString(ADDRESSES).contains(LOOPBACK), "this machine has no ::1");
        final String endpoint = "[::1]:" + Members.freePorts(10);
        try (CairnProcess node = CairnProcess.start(dir, Map.of(), "node", "--id", "0", "--members", "0=" + endpoint,
            "--data-dir", dir.resolve("data").toString(), "--profile", "small", "--bootstrap")) {
            String line = node.readLine();
            while (line != null && !line.contains("READY")) {
                line = node.readLine();
            }
            try (CairnProcess put = CairnProcess.start(dir, Map.of(), "kv", "--cluster", endpoint, "--timeout", "60s", "put", "a", "1")) {
                assertEquals(0, put.await(), put.errors());
            }
            node.terminate();
            assertEquals(0, node.await(), node.errors());
        }
    }
}

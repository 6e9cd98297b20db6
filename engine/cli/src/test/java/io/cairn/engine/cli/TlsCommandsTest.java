package io.cairn.engine.cli;

import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.tls.TestCa;
import io.cairn.engine.net.tls.TlsSettings;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(120)
@Tag("full")
final class TlsCommandsTest {
    private static final TestCa CA = new TestCa("ca");

    @TempDir
    private Path dir;

    private final Members members = new Members();

    @AfterEach
    void close() {
        members.close();
    }

    private String[] as(final String role, final String command) {
        final TlsSettings own = CA.issue("CN=app,OU=" + role).save(dir, role, CA);
        final String options = " --cluster " + members.endpoint(0) + " --cacert " + own.caFile() + " --cert " + own.certificateFile() + " --key ";
        return (command + options + own.keyFile()).split(" ");
    }

    @Test
    void shouldRunWhatTheRoleAllowsAndNameTheRoleOtherwise() {
        final TlsSettings own = CA.member().save(dir, "member", CA);
        members.cluster(cluster -> cluster.tls(own.caFile(), own.certificateFile(), own.keyFile())).launch(dir, false, 1);
        members.leader();
        CliRun.success(as("write", "kv put a 1"));
        assertEquals("1\n", CliRun.success(as("read", "kv get a")).out);
        assertTrue(CliRun.success(as("read", "cluster status")).out.contains("LEADER"));
        CliRun.success(as("read", "watch --from 1 --limit 1"));
        CliRun.success(as("read", "export " + dir.resolve("exported")));
        CliRun.success(as("admin", "backup --to " + dir.resolve("backup")));
        assertTrue(CliRun.refusal(1, as("read", "kv put a 2")).contains("OU=write"));
        for (final String command : List.of("cluster digest", "cluster add 1=127.0.0.1:1", "compact", "backup --to " + dir.resolve("denied"))) {
            final String message = CliRun.refusal(1, as("write", command));
            assertTrue(message.contains("OU=admin"), command + ": " + message);
        }
        assertTrue(CliRun.refusal(2, "kv", "get", "a", "--cluster", members.endpoint(0), "--cert", "x").contains("--cacert is missing"));
        assertTrue(CliRun.refusal(2, "kv", "get", "a", "--data-dir", dir.toString(), "--key", "x").contains("--key is for a cluster"));
    }
}

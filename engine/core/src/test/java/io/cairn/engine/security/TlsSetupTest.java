package io.cairn.engine.security;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.tls.TestCa;
import io.cairn.engine.net.tls.TlsSettings;
import io.cairn.engine.node.events.CollectedEvents;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The ways to give members and clients their certificates, and to move a running cluster to TLS, over real connections. */
@Timeout(240)
@Tag("full")
final class TlsSetupTest {
    private static final TestCa CA = new TestCa("ca");
    private static final TestCa INTERMEDIATE = new TestCa("intermediate", CA, Duration.ofDays(20));
    private static final byte[] KEY = "key".getBytes(UTF_8);
    private static final String ASKS_FOR_MODE = "set tls.mode=require if all members and clients have certificates, and tls.mode=accept";
    private static final List<String> KEY_TYPES = List.of("EC", "RSA", "Ed25519");
    /** PEM files, and a context with each of the JDK's key managers. */
    private static final List<String> SOURCES = List.of("files", "SunX509", "PKIX");

    @TempDir
    private Path dir;

    private final TlsSettings[] settings = new TlsSettings[3];
    private final Members members = new Members().cluster(this::configure);
    private SharedSecret secret;

    @AfterEach
    void close() {
        members.close();
    }

    private void configure(final ClusterContext cluster) {
        final TlsSettings own = settings[EngineInternals.memberId(cluster)];
        if (secret != null) {
            cluster.authenticator(secret);
        }
        if (own != null && own.context() != null) {
            cluster.tls(own.context());
        } else if (own != null) {
            cluster.tls(own.caFile(), own.certificateFile(), own.keyFile());
        }
    }

    private TlsSettings issue(final String name, final String role, final String source, final String keyType) {
        final TestCa.Identity identity = INTERMEDIATE.issue(
            "CN=" + name + ",OU=" + role, TestCa.newKeys(keyType), Duration.ofDays(-1), Duration.ofDays(10), TestCa.names("127.0.0.1"));
        return "files".equals(source) ? identity.save(dir, name, new TestCa("unused"), CA) : TlsSettings.of(identity.context(source, CA));
    }

    private long put(final CairnClientContext context, final String value) {
        try (CairnClient client = CairnClient.connect(context); KeyValueStore store = client.keyValueStore()) {
            final long index = store.put(KEY, value.getBytes(UTF_8));
            assertArrayEquals(value.getBytes(UTF_8), store.get(KEY));
            return index;
        }
    }

    private long putInClearText(final String value) {
        return put(secret == null ? members.context() : members.context().authenticator(secret), value);
    }

    private static void awaitLog(final int member, final String text) {
        Members.await(() -> CollectedEvents.lines("member " + member + ": ").stream().anyMatch(line -> line.contains(text)));
    }

    /** Every member has another type of key. The last one needs a snapshot, so all three streams between members carry messages. */
    @ParameterizedTest
    @ValueSource(strings = {"files", "SunX509", "PKIX"})
    void shouldReplicateAndServeEveryKindOfClientWhenMembersHaveCertificatesFrom(final String source) {
        CollectedEvents.clear();
        IntStream.range(0, 3).forEach(id -> settings[id] = issue("member-" + id, "member", source, KEY_TYPES.get(id)));
        members.engine(engine -> engine.set("log.trailing.entries", "0").set("log.trailing.bytes", "0")).launch(dir, false, 3);
        members.leader();
        members.awaitEqualStates();
        members.stop(2);
        for (int i = 0; i < SOURCES.size(); i++) {
            final TlsSettings own = issue("client", "write", SOURCES.get(i), KEY_TYPES.get(i));
            final CairnClientContext context = members.context();
            put(own.context() == null ? context.tls(own.caFile(), own.certificateFile(), own.keyFile()) : context.tls(own.context()), "v" + i);
        }
        final CairnClientContext writer = members.context().bufferLength(16 << 20).tls(issue("writer", "write", "PKIX", "EC").context());
        try (CairnClient client = CairnClient.connect(writer); KeyValueStore store = client.keyValueStore()) {
            IntStream.range(0, 20).forEach(i -> store.put(KEY, new byte[500_000]));
        }
        members.awaitEqualStates();
        // A leader keeps the entries that a member lacks, so let the follower compact its log and take over.
        final int leader = members.leader();
        members.engine(1 - leader).compact().join();
        members.stop(leader);
        members.launch(2);
        members.awaitEqualStates();
        awaitLog(2, "installed a snapshot");
    }

    @Test
    void shouldServeAClientOverSharedMemoryWhenBothHaveAContext() {
        settings[0] = issue("member", "member", "PKIX", "EC");
        members.launch(dir, true, 1);
        put(members.context().tls(issue("client", "write", "PKIX", "EC").context()), "value");
    }

    private void restartAll(final String mode) {
        members.engine(engine -> engine.set("tls.mode", mode));
        for (int id = 0; id < 3; id++) {
            members.restart(id);
            members.awaitEqualStates();
        }
    }

    private void assertRefusesToStart(final int id, final String text) {
        final String message = assertThrows(EngineException.class, () -> members.launch(id)).getMessage();
        assertTrue(message.contains(text), message);
    }

    private void assertRefusesClearText() {
        final String message = assertThrows(EngineException.class, () -> putInClearText("refused")).getMessage();
        assertTrue(message.contains("requires TLS"), message);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldServeClientsWithoutACertificateOnlyWhileTheModeIsAccept(final boolean hasSecret) {
        secret = hasSecret ? new SharedSecret("sixteen bytes or more".getBytes(UTF_8)) : null;
        members.launch(dir, false, 3);
        putInClearText("first");
        members.awaitEqualStates();
        for (int id = 0; id < 3; id++) {
            settings[id] = issue("member-" + id, "member", "files", "EC");
            members.stop(id);
            members.engine(engine -> { });
            assertRefusesToStart(id, ASKS_FOR_MODE);
            members.engine(engine -> engine.set("tls.mode", "accept")).launch(id);
            putInClearText("member " + id + " has a certificate");
            members.awaitEqualStates();
        }

        restartAll("require");
        restartAll("auto");
        put(members.context().tls(issue("client", "write", "PKIX", "EC").context()), "encrypted");
        assertRefusesClearText();

        members.stop(2);
        CollectedEvents.clear();
        members.engine(engine -> engine.set("tls.mode", "off")).launch(2);
        awaitLog(0, "member 2 does not use TLS and is ignored");
        awaitLog(1, "member 2 does not use TLS and is ignored");
        assertEquals(-1, members.status(2).leader());
        members.stop(2);
        members.engine(engine -> engine.set("tls.mode", "accept")).launch(2);

        restartAll("accept");
        putInClearText("back");
        members.stop(2);
        members.engine(engine -> { });
        assertRefusesToStart(2, ASKS_FOR_MODE);
    }

    /** Release 0.7.0 left such a directory once all members had certificates, and went on serving clients without one. */
    @Test
    void shouldAskForAModeWhenOnlyMembersHadToUseTls() throws IOException {
        members.launch(dir, false, 1);
        putInClearText("first");
        members.stop(0);
        Files.createFile(members.directory(0).resolve("tls-members"));

        assertRefusesToStart(0, "has no certificate now");
        settings[0] = issue("member", "member", "files", "EC");
        assertRefusesToStart(0, ASKS_FOR_MODE);
        members.engine(engine -> engine.set("tls.mode", "require")).launch(0);
        assertRefusesClearText();
    }

    @Test
    void shouldRefuseClientsWithoutTheSecretAsSoonAsAMemberHasOne() {
        members.launch(dir, false, 1);
        putInClearText("first");
        secret = new SharedSecret("sixteen bytes or more".getBytes(UTF_8));
        members.restart(0);

        putInClearText("with the secret");
        assertThrows(EngineException.class, () -> put(members.context(), "refused"));
        Members.await(() -> Files.exists(members.directory(0).resolve("proof")));
    }
}

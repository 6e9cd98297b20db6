package io.cairn.engine.net.tls;

import io.cairn.engine.client.EngineException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

final class PemFileTest {
    private static final TestCa CA = new TestCa("ca");

    @TempDir
    private Path dir;

    private void openssl(final String arguments) throws IOException, InterruptedException {
        final Process process;
        try {
            process = new ProcessBuilder(("openssl " + arguments).split(" ")).directory(dir.toFile()).redirectErrorStream(true).start();
        } catch (final IOException ex) {
            abort("openssl is not installed");
            return;
        }
        final String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
    }

    @ParameterizedTest
    @CsvSource({
        "genrsa -traditional -out key 2048, BEGIN RSA PRIVATE KEY",
        "ecparam -genkey -name prime256v1 -out key, BEGIN EC PRIVATE KEY",
        "ecparam -genkey -name secp521r1 -noout -out key, BEGIN EC PRIVATE KEY",
        "genpkey -algorithm ed25519 -out key, BEGIN PRIVATE KEY"})
    @Tag("full")
    void shouldShakeHandsWithKeysAsOpensslWritesThem(final String generate, final String label) throws IOException, InterruptedException {
        openssl(generate);
        openssl("req -x509 -key key -out certificate -subj /OU=member/OU=read/CN=x -addext subjectAltName=IP:127.0.0.1");
        assertTrue(Files.readString(dir.resolve("key")).contains(label));
        final TlsSettings files = TlsSettings.ofFiles(dir.resolve("certificate"), dir.resolve("certificate"), dir.resolve("key"));
        try (SessionPair pair = new SessionPair(files, files, false).open()) {
            assertTrue(pair.server.session.hasRole(TlsRole.READ));
        }
    }

    @Test
    void shouldReadFilesAsEditorsAndToolsSaveThem() throws IOException {
        final TestCa.Identity identity = CA.member();
        final String both = "Bag Attributes: \u00e9\n" + identity.key() + "subject=x\n" + identity.certificate();
        for (final byte[] saved : List.of(
            both.replace("\n", "\r\n").getBytes(StandardCharsets.UTF_8),
            ("\uFEFF" + both.replace("\n", "\n    ")).getBytes(StandardCharsets.UTF_8),
            ("\uFEFF" + both).getBytes(StandardCharsets.UTF_16LE),
            ("friendlyName: K\u00F6ln\n" + both).getBytes(StandardCharsets.ISO_8859_1),
            (identity.key() + "\0" + identity.certificate() + "\0").getBytes(StandardCharsets.UTF_8),
            both.replace('\n', ' ').getBytes(StandardCharsets.UTF_16))) {
            final Path file = Files.write(dir.resolve("both"), saved);
            assertEquals(1, new CredentialSource(TlsSettings.ofFiles(file, file, file), false, null).current().chain().length);
        }
    }

    private void assertRefused(final String certificate, final String key, final String cause) {
        final String message = assertThrows(EngineException.class, new TestCa.Identity(certificate, key).save(dir, "own", CA)::check).getMessage();
        assertTrue(message.contains(cause) && message.contains(dir.toString()) && message.lines().count() == 1, message);
    }

    @Test
    void shouldNameTheFileAndTheCause() {
        final TestCa.Identity own = CA.member();
        assertRefused("", own.key(), "has no BEGIN CERTIFICATE line");
        assertRefused("0\0\1", own.key(), "convert a binary one with openssl");
        assertRefused(own.key(), own.certificate(), "has no BEGIN CERTIFICATE line");
        assertRefused(own.certificate(), own.certificate(), "has no BEGIN PRIVATE KEY line");
        assertRefused(own.certificate().substring(0, 200), own.key(), "is truncated");
        assertRefused(own.certificate().replaceFirst("MII", "M*I"), own.key(), "not valid Base64");
        assertRefused(own.certificate().replaceFirst("MII", "AAA"), own.key(), "damaged certificate");
        assertRefused(own.certificate(), own.key().replace("PRIVATE", "ENCRYPTED PRIVATE"), "passphrase");
        assertRefused(own.certificate(), own.key().replace("PRIVATE", "OPENSSH PRIVATE"), "use PKCS#8, PKCS#1 or SEC1");
        assertRefused(own.certificate(), CA.member().key(), "does not match");
        assertRefused(own.certificate(), CA.issue("CN=x", TestCa.newKeys("Ed25519"), Duration.ZERO, Duration.ZERO).key(), "does not match");
        final Random random = new Random(1);
        for (int length = 0; length < 200; length++) {
            final byte[] bytes = new byte[length];
            random.nextBytes(bytes);
            final String kind = length % 2 == 0 ? "EC PRIVATE KEY-----" : "RSA PRIVATE KEY-----";
            final String key = "-----BEGIN " + kind + Base64.getEncoder().encodeToString(bytes) + "-----END " + kind;
            assertThrows(EngineException.class, new PemFile("key", dir, key)::privateKey);
        }
    }
}

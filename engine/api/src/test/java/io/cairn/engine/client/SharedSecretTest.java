package io.cairn.engine.client;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * The shared secret proves both sides to each other, and nothing said once serves again.
 */
final class SharedSecretTest {
    private final SharedSecret member = new SharedSecret("a secret of sufficient length".getBytes(UTF_8));
    private final SharedSecret client = new SharedSecret("a secret of sufficient length".getBytes(UTF_8));
    private final SharedSecret other = new SharedSecret("another secret of that length".getBytes(UTF_8));

    @Test
    void shouldProveBothSides() {
        final byte[] hello = client.hello();
        final byte[] challenge = member.challenge();
        assertTrue(member.isAnswerGood(hello, challenge, client.answer(hello, challenge)));
        assertTrue(client.isProofGood(hello, challenge, member.proof(hello, challenge)));
    }

    @Test
    void shouldRefuseAnotherSecret() {
        final byte[] hello = client.hello();
        final byte[] challenge = member.challenge();
        assertFalse(member.isAnswerGood(hello, challenge, other.answer(hello, challenge)));
        assertFalse(other.isProofGood(hello, challenge, member.proof(hello, challenge)));
        assertFalse(member.isAnswerGood(hello, challenge, new byte[0]));
    }

    @Test
    void shouldRefuseAnAnswerThatWasHeardBefore() {
        final byte[] hello = client.hello();
        final byte[] heard = client.answer(hello, member.challenge());
        assertFalse(member.isAnswerGood(hello, member.challenge(), heard));
    }

    /** Who sends a member's own words back has proven nothing. */
    @Test
    void shouldNotTakeTheProofOfOneSideForThatOfTheOther() {
        final byte[] hello = client.hello();
        final byte[] challenge = member.challenge();
        assertFalse(member.isAnswerGood(hello, challenge, member.proof(hello, challenge)));
        assertFalse(client.isProofGood(hello, challenge, client.answer(hello, challenge)));
        assertFalse(member.isAnswerGood(challenge, hello, client.answer(hello, challenge)));
    }

    @Test
    void shouldReadASecretWithoutTheEndOfItsLine(@TempDir final Path dir) throws IOException {
        final SharedSecret read = SharedSecret.ofFile(Files.writeString(dir.resolve("secret"), "a secret of sufficient length\n"));
        final byte[] hello = read.hello();
        final byte[] challenge = member.challenge();
        assertTrue(member.isAnswerGood(hello, challenge, read.answer(hello, challenge)));
    }

    /** As Notepad and PowerShell save it on one side; between two files that are equal nothing changes, so that old and new programs agree. */
    @Test
    void shouldTakeTheSameSecretHoweverItWasSaved(@TempDir final Path dir) throws IOException {
        final String text = "\uFEFFa secret of sufficient length\r\n";
        for (final Charset charset : new Charset[] {UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE}) {
            final SharedSecret saved = SharedSecret.ofFile(Files.write(dir.resolve("secret"), text.getBytes(charset)));
            final byte[] hello = saved.hello();
            final byte[] challenge = member.challenge();
            assertTrue(member.isAnswerGood(hello, challenge, saved.answer(hello, challenge)), charset.name());
            assertTrue(saved.isProofGood(hello, challenge, member.proof(hello, challenge)), charset.name());
            assertFalse(other.isAnswerGood(hello, challenge, saved.answer(hello, challenge)), charset.name());
        }
        assertArrayEquals(mac("\uFEFFa secret of sufficient length".getBytes(UTF_8)), new SharedSecret(
            "\uFEFFa secret of sufficient length".getBytes(UTF_8)).answer(new byte[32], new byte[32]));
    }

    /** Clients of the released version know one secret, and judge a member by it. */
    @Test
    void shouldProveToEachClientTheSecretThatItKnows() {
        final SharedSecret both = member.accepting(List.of(other));
        for (final SharedSecret known : List.of(client, other, both)) {
            final byte[] hello = known.hello();
            final byte[] challenge = both.challenge();
            final byte[] answer = known.answer(hello, challenge);
            assertTrue(both.isAnswerGood(hello, challenge, answer));
            assertTrue(known.isProofGood(hello, challenge, both.proof(hello, challenge, answer)));
        }
        final SharedSecret third = new SharedSecret("a third secret of that length".getBytes(UTF_8));
        assertFalse(both.isAnswerGood(new byte[32], new byte[32], third.answer(new byte[32], new byte[32])));
        assertFalse(third.isProofGood(new byte[32], new byte[32], both.proof(new byte[32], new byte[32], third.answer(new byte[32], new byte[32]))));
        assertFalse(member.isAnswerGood(new byte[32], new byte[32], other.answer(new byte[32], new byte[32])));
    }

    @Test
    void shouldMakeTheSameKeysOfOneTextHoweverItWasSaved(@TempDir final Path dir) throws IOException {
        final byte[] key = member.keysFor("purpose").get(0);
        for (final Charset charset : new Charset[] {UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE}) {
            final Path file = Files.write(dir.resolve("secret"), "\uFEFFa secret of sufficient length\r\n".getBytes(charset));
            assertArrayEquals(key, SharedSecret.ofFile(file).keysFor("purpose").get(0), charset.name());
        }
        assertFalse(Arrays.equals(key, member.keysFor("another purpose").get(0)));
        final List<byte[]> both = other.accepting(List.of(member)).keysFor("purpose");
        assertArrayEquals(key, both.get(1));
        assertArrayEquals(other.keysFor("purpose").get(0), both.get(0));
    }

    /** Tools wrap Base64 into lines, an editor may leave an empty first line, and a phrase may end with any letter. */
    @ParameterizedTest
    @ValueSource(strings = {"the first line of it\nand the second\n", "\n a secret of sufficient length\n", "a secret that ends with \u044F\n",
        "a secret that ends in upper case\u0416"})
    void shouldAgreeWhicheverSystemSavedEachSide(final String text, @TempDir final Path dir) throws IOException {
        final List<SharedSecret> sides = new ArrayList<>();
        for (final String lineEnd : List.of("\n", "\r\n", "\r")) {
            final String lines = text.replace("\n", lineEnd);
            sides.add(SharedSecret.ofFile(Files.writeString(dir.resolve("secret"), lines)));
            for (final Charset charset : List.of(UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
                sides.add(SharedSecret.ofFile(Files.writeString(dir.resolve("secret"), "\uFEFF" + lines, charset)));
            }
        }
        final byte[] nonce = member.hello();
        for (final SharedSecret sender : sides) {
            final byte[] signing = sender.keysFor("purpose").get(0);
            for (final SharedSecret receiver : sides) {
                assertTrue(receiver.isAnswerGood(nonce, nonce, sender.answer(nonce, nonce)));
                assertTrue(receiver.isProofGood(nonce, nonce, sender.proof(nonce, nonce)));
                assertTrue(other.accepting(List.of(receiver)).keysFor("purpose").stream().anyMatch(key -> Arrays.equals(signing, key)));
            }
            assertFalse(sender.isAnswerGood(nonce, nonce, other.answer(nonce, nonce)));
        }
    }

    /** A member of 0.7.0 with the same file accepts nothing else. */
    @Test
    void shouldSignWithTheLineEndsOfItsOwnFile(@TempDir final Path dir) throws IOException, GeneralSecurityException {
        final String text = "the first line of it\r\nand the second";
        final SharedSecret saved = SharedSecret.ofFile(Files.writeString(dir.resolve("secret"), text + "\r\n"));
        assertArrayEquals(mac(text.getBytes(UTF_8)), saved.answer(new byte[32], new byte[32]));
        final Mac derived = Mac.getInstance("HmacSHA256");
        derived.init(new SecretKeySpec(text.getBytes(UTF_8), "HmacSHA256"));
        assertArrayEquals(derived.doFinal("purpose".getBytes(UTF_8)), saved.keysFor("purpose").get(0));
    }

    /** In UTF-16, trimming would leave only the mark of these letters. */
    @Test
    void shouldAcceptNoFormThatHasLostItsText() {
        final SharedSecret letters = new SharedSecret("\u0410\u0411\u0412\u0413".repeat(4).getBytes(UTF_8));
        assertFalse(letters.isAnswerGood(new byte[32], new byte[32], mac("\uFEFF".getBytes(StandardCharsets.UTF_16LE))));
        assertEquals(1, letters.keysFor("purpose").size());
    }

    /** What stands for bytes that are no text is the same for many secrets, and proves nothing. */
    @Test
    void shouldTakeNoReplacementForASecretThatIsNoText() {
        final byte[] bytes = new byte[20];
        Arrays.fill(bytes, (byte)0xC0);
        final SharedSecret binary = new SharedSecret(bytes);
        final SharedSecret guess = new SharedSecret(new String(bytes, UTF_8).getBytes(UTF_8));
        assertFalse(binary.isAnswerGood(new byte[32], new byte[32], guess.answer(new byte[32], new byte[32])));
        assertTrue(binary.isAnswerGood(new byte[32], new byte[32], binary.answer(new byte[32], new byte[32])));
    }

    private static byte[] mac(final byte[] secret) {
        try {
            final Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret, "HmacSHA256"));
            mac.update("cairn client connection 1".getBytes(UTF_8));
            mac.update((byte)1);
            return mac.doFinal(new byte[64]);
        } catch (final GeneralSecurityException ex) {
            throw new IllegalStateException(ex);
        }
    }

    @Test
    void shouldRefuseASecretThatIsTooShortOrMissing(@TempDir final Path dir) throws IOException {
        final Path file = Files.writeString(dir.resolve("short"), "secret  \n");
        assertTrue(assertThrows(EngineException.class, () -> SharedSecret.ofFile(file)).getMessage().contains("has 6 bytes: use at least 16"));
        assertTrue(assertThrows(EngineException.class, () -> SharedSecret.ofFile(dir.resolve("none"))).getMessage().contains("no such file"));
        assertFalse(member.toString().contains("sufficient"));
    }
}

package io.cairn.engine.net.auth;

import io.cairn.engine.client.SharedSecret;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.List;
import java.util.Random;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Members whose messages are carried by hand, on a clock of the test's: what one sealed for another is taken once, and nothing else is.
 */
final class PeerAuthenticatorTest {
    private static final SharedSecret SECRET = new SharedSecret("a secret of sufficient length".getBytes(UTF_8));
    private static final SharedSecret OTHER = new SharedSecret("another secret of that length".getBytes(UTF_8));
    private static final int SEAL = AuthenticatedStream.MAC_HEADER_LENGTH;
    private static final long MS = 1_000_000;
    private static final byte[] TEXT = "sixteen and more bytes of a message".getBytes(UTF_8);

    private long nowNs = 5;
    private final PeerAuthenticator zero = newGuard(0, SECRET, true);
    private final PeerAuthenticator one = newGuard(1, SECRET, true);
    private final PeerAuthenticator two = newGuard(2, SECRET, true);

    private PeerAuthenticator newGuard(final int id, final SharedSecret secret, final boolean isRequired) {
        return new PeerAuthenticator(id, "127.0.0.1:2400" + id, secret.keysFor("test"), isRequired, nowNs);
    }

    private static byte[] copy(final DirectBuffer buffer, final int length) {
        final byte[] bytes = new byte[length];
        buffer.getBytes(0, bytes);
        return bytes;
    }

    private byte[] ask(final PeerAuthenticator from, final int to) {
        nowNs += 600 * MS;
        return copy(from.encoded(), from.encodeRequest(to, nowNs));
    }

    /** @return the answer; empty where there is none. */
    private byte[] hear(final PeerAuthenticator guard, final byte[] said) {
        final UnsafeBuffer buffer = new UnsafeBuffer(said);
        assertTrue(PeerAuthenticator.isHandshake(buffer, 0, said.length));
        return guard.onHandshake(buffer, 0, said.length, nowNs) < 0 ? new byte[0] : copy(guard.encoded(), guard.encodeResponse(buffer, 0, nowNs));
    }

    private void agree(final PeerAuthenticator from, final PeerAuthenticator with, final int to) {
        assertEquals(0, hear(from, hear(with, ask(from, to))).length);
        assertTrue(from.control().loadSendKey(to));
    }

    private static byte[] seal(final AuthenticatedStream stream, final int to, final byte[] text) {
        assertTrue(stream.loadSendKey(to));
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[SEAL + text.length]);
        buffer.putBytes(SEAL, text);
        stream.sign(to, buffer, 0, text.length);
        return buffer.byteArray();
    }

    private boolean isGood(final PeerAuthenticator guard, final AuthenticatedStream stream, final byte[] said) {
        final UnsafeBuffer buffer = new UnsafeBuffer(said);
        return AuthenticatedStream.hasMacHeader(buffer, 0, said.length) && guard.verify(stream, buffer, 0, said.length, null, 0, nowNs);
    }

    private boolean take(final PeerAuthenticator guard, final AuthenticatedStream stream, final byte[] said) {
        final boolean isGood = isGood(guard, stream, said);
        if (isGood) {
            stream.accept();
        }
        return isGood;
    }

    @Test
    void shouldTakeEachMessageOnceAndNoneThatIsOlder() {
        agree(zero, one, 1);
        final byte[] first = seal(zero.control(), 1, TEXT);
        final byte[] second = seal(zero.control(), 1, TEXT);
        final byte[] third = seal(zero.control(), 1, TEXT);
        assertTrue(take(one, one.control(), first));
        assertFalse(take(one, one.control(), first));
        assertTrue(take(one, one.control(), third));
        assertFalse(take(one, one.control(), second));
        assertFalse(take(one, one.control(), third));
        assertEquals(3, one.refusedCount());
        // Each stream counts for itself.
        assertTrue(take(one, one.log(), seal(zero.log(), 1, TEXT)));
        assertTrue(take(one, one.snapshots(), seal(zero.snapshots(), 1, TEXT)));
    }

    @Test
    void shouldRefuseAMessageWithAnyBitChanged() {
        agree(zero, one, 1);
        assertTrue(take(one, one.control(), seal(zero.control(), 1, TEXT)));
        final byte[] good = seal(zero.control(), 1, TEXT);
        for (int bit = 0; bit < good.length * Byte.SIZE; bit++) {
            final byte[] changed = good.clone();
            changed[bit / Byte.SIZE] ^= (byte)(1 << bit % Byte.SIZE);
            assertFalse(isGood(one, one.control(), changed), "bit " + bit);
        }
        for (int length = 0; length < good.length; length++) {
            assertFalse(isGood(one, one.control(), Arrays.copyOf(good, length)), "length " + length);
        }
        assertFalse(isGood(one, one.control(), Arrays.copyOf(good, good.length + 1)));
        assertTrue(take(one, one.control(), good));
    }

    @Test
    void shouldRefuseAnotherSenderReceiverOrStream() {
        agree(zero, one, 1);
        agree(zero, two, 2);
        agree(two, one, 1);
        assertTrue(take(one, one.control(), seal(zero.control(), 1, TEXT)));
        assertTrue(take(one, one.control(), seal(two.control(), 1, TEXT)));
        assertTrue(take(two, two.control(), seal(zero.control(), 2, TEXT)));
        final byte[] said = seal(zero.control(), 1, TEXT);
        assertFalse(isGood(two, two.control(), said), "another receiver");
        assertFalse(isGood(one, one.log(), said), "another stream");
        assertFalse(isGood(one, one.snapshots(), said), "another stream");
        assertFalse(isGood(zero, zero.control(), said), "its own sender");
        final byte[] inAnothersName = said.clone();
        inAnothersName[8] = 2;
        assertFalse(isGood(one, one.control(), inAnothersName), "another sender");
        assertTrue(take(one, one.control(), said));
    }

    /** Every way in which an eavesdropper can put the same words in again: while a run lasts, and after either side began another one. */
    @Test
    void shouldRefuseWhatWasRecordedInAnEarlierSession() {
        final byte[] asked = ask(zero, 1);
        final byte[] answered = hear(one, asked);
        hear(zero, answered);
        final byte[] said = seal(zero.control(), 1, TEXT);
        assertTrue(take(one, one.control(), said));
        for (int i = 0; i < 3; i++) {
            // The same question is answered again, which makes no session of the old messages.
            nowNs += 100 * MS;
            assertNotEquals(0, hear(one, asked).length);
            assertFalse(isGood(one, one.control(), said));
            final PeerAuthenticator again = newGuard(0, SECRET, true);
            agree(again, one, 1);
            assertTrue(take(one, one.control(), seal(again.control(), 1, TEXT)));
            assertFalse(isGood(one, one.control(), said), "after " + i + " further sessions");
        }
        final PeerAuthenticator restarted = newGuard(1, SECRET, true);
        assertNotEquals(0, hear(restarted, asked).length);
        assertFalse(isGood(restarted, restarted.control(), said));
        // An old answer is none to a new question.
        final PeerAuthenticator asks = newGuard(0, SECRET, true);
        ask(asks, 1);
        hear(asks, answered);
        assertFalse(asks.control().loadSendKey(1));
    }

    /** While a key is exchanged, streams overtake each other. */
    @Test
    void shouldTakeMessagesOfTheSessionBefore() {
        agree(zero, one, 1);
        assertTrue(take(one, one.control(), seal(zero.control(), 1, TEXT)));
        final byte[] entries = seal(zero.log(), 1, TEXT);
        final byte[] chunk = seal(zero.snapshots(), 1, TEXT);
        // One that starts again cannot verify anything, and says so; the other asks for a new key.
        hear(zero, ask(newGuard(1, SECRET, true), 0));
        agree(zero, one, 1);
        assertTrue(take(one, one.control(), seal(zero.control(), 1, TEXT)));
        assertTrue(take(one, one.log(), entries));
        assertTrue(take(one, one.snapshots(), chunk));
        assertFalse(take(one, one.log(), entries));
    }

    @Test
    void shouldAgreeWithNobodyWhoHasAnotherSecretAndSaySo() {
        final PeerAuthenticator stranger = newGuard(1, OTHER, true);
        assertEquals(0, hear(stranger, ask(zero, 1)).length);
        assertEquals(0, hear(zero, ask(stranger, 0)).length);
        assertTrue(zero.notice(nowNs).contains("members 1 have another secret"), zero.notice(nowNs));
        assertEquals("", one.notice(nowNs));
        nowNs += 10_000 * MS;
        assertEquals("", zero.notice(nowNs));
    }

    @Test
    void shouldKeepItsKeyWhateverAStrangerSays() {
        agree(zero, one, 1);
        agree(one, zero, 0);
        assertTrue(take(one, one.control(), seal(zero.control(), 1, TEXT)));
        assertTrue(take(zero, zero.control(), seal(one.control(), 0, TEXT)));
        final byte[] question = ask(newGuard(1, SECRET, true), 0);
        final Random random = new Random(5);
        for (int i = 0; i < 20_000; i++) {
            final byte[] noise = question.clone();
            noise[8 + random.nextInt(noise.length - 8)] ^= (byte)(1 + random.nextInt(255));
            final UnsafeBuffer buffer = new UnsafeBuffer(noise);
            if (PeerAuthenticator.isHandshake(buffer, 0, noise.length)) {
                assertEquals(-1, zero.onHandshake(buffer, 0, noise.length, nowNs));
            }
            final byte[] sealed = seal(zero.control(), 1, TEXT);
            sealed[16 + random.nextInt(sealed.length - 16)] ^= (byte)(1 + random.nextInt(255));
            assertFalse(isGood(one, one.control(), sealed));
            if (i % 1_000 == 0) {
                assertTrue(take(one, one.control(), seal(zero.control(), 1, TEXT)));
            }
        }
        assertTrue(take(one, one.control(), seal(zero.control(), 1, TEXT)));
    }

    /** Whoever repeats old questions of a member endlessly keeps the new one from its answer neither way. */
    @Test
    void shouldAnswerANewQuestionAmongOldOnesThatAreRepeated() {
        final byte[][] old = new byte[4][];
        for (int i = 0; i < old.length; i++) {
            old[i] = ask(newGuard(0, SECRET, true), 1);
        }
        final byte[] question = ask(zero, 1);
        int answers = 0;
        for (int i = 0; i < 1_000; i++) {
            answers += hear(one, old[i % old.length]).length > 0 ? 1 : 0;
        }
        assertEquals(old.length, answers);
        hear(zero, hear(one, question));
        assertTrue(take(one, one.control(), seal(zero.control(), 1, TEXT)));
    }

    @Test
    void shouldKnowTheFirstFragmentOfALongMessage() {
        agree(zero, one, 1);
        final byte[] text = new byte[100_000];
        new Random(9).nextBytes(text);
        final UnsafeBuffer first = new UnsafeBuffer(new byte[SEAL + 100]);
        first.putBytes(SEAL, text, 0, 100);
        assertTrue(zero.log().loadSendKey(1));
        zero.log().sign(1, first, 0, 100, new UnsafeBuffer(text), 100, text.length - 100);
        final byte[] whole = Arrays.copyOf(first.byteArray(), SEAL + text.length);
        System.arraycopy(text, 0, whole, SEAL, text.length);
        final UnsafeBuffer fragment = new UnsafeBuffer(Arrays.copyOf(whole, 1_000));
        assertTrue(one.verifyFirstFragment(one.log(), fragment, 0, 1_000));
        for (int bit = 0; bit < 40 * Byte.SIZE; bit++) {
            final byte[] changed = fragment.byteArray().clone();
            changed[bit / Byte.SIZE] ^= (byte)(1 << bit % Byte.SIZE);
            assertFalse(one.verifyFirstFragment(one.log(), new UnsafeBuffer(changed), 0, changed.length), "bit " + bit);
        }
        final byte[] changed = whole.clone();
        changed[whole.length - 1] ^= 1;
        assertFalse(isGood(one, one.log(), changed));
        assertTrue(take(one, one.log(), whole));
        assertFalse(one.verifyFirstFragment(one.log(), fragment, 0, 1_000), "the same again");
    }

    /** The one who could not take it has it again from the same place, and need not hash it again; elsewhere it is judged anew. */
    @Test
    void shouldKnowAMessageThatIsGivenAgain() {
        agree(zero, one, 1);
        final byte[] said = seal(zero.log(), 1, TEXT);
        final Object image = new Object();
        final UnsafeBuffer buffer = new UnsafeBuffer(said);
        for (int i = 0; i < 3; i++) {
            assertTrue(one.verify(one.log(), buffer, 0, said.length, image, 64, nowNs));
            one.log().defer(image, 64);
        }
        final byte[] forged = said.clone();
        forged[forged.length - 1] ^= 1;
        assertFalse(one.verify(one.log(), new UnsafeBuffer(forged), 0, forged.length, image, 128, nowNs));
        assertFalse(one.verify(one.log(), new UnsafeBuffer(forged), 0, forged.length, new Object(), 64, nowNs));
        assertTrue(one.verify(one.log(), buffer, 0, said.length, image, 64, nowNs));
        one.log().accept();
        assertFalse(one.verify(one.log(), buffer, 0, said.length, image, 64, nowNs));
    }

    @Test
    void shouldUnderstandMembersOnBothSidesOfAnExchangeOfTheSecret() {
        final SharedSecret oldAndNew = OTHER.accepting(List.of(SECRET));
        final SharedSecret newAndOld = SECRET.accepting(List.of(OTHER));
        for (final SharedSecret[] pair : new SharedSecret[][] {{OTHER, oldAndNew}, {oldAndNew, newAndOld}, {newAndOld, SECRET}}) {
            final PeerAuthenticator left = newGuard(0, pair[0], true);
            final PeerAuthenticator right = newGuard(1, pair[1], true);
            agree(left, right, 1);
            agree(right, left, 0);
            assertTrue(take(right, right.control(), seal(left.control(), 1, TEXT)));
            assertTrue(take(left, left.control(), seal(right.control(), 0, TEXT)));
        }
        assertEquals(0, hear(newGuard(1, SECRET, true), ask(newGuard(0, OTHER, true), 1)).length);
    }

    @Test
    void shouldSpeakPlainlyToWhoKnowsNoSealsOnlyWhereThatIsAccepted() {
        assertFalse(zero.sendsWithoutMac(1));
        assertFalse(zero.acceptsWithoutMac(zero.control()));
        final PeerAuthenticator mild = newGuard(0, SECRET, false);
        assertTrue(mild.sendsWithoutMac(1));
        assertTrue(mild.acceptsWithoutMac(mild.control()));
        agree(mild, one, 1);
        assertFalse(mild.sendsWithoutMac(1));
        // It goes back to an older program: it introduces itself without a seal, and answers no question.
        nowNs += 600 * MS;
        for (int i = 0; i < 10 && !mild.sendsWithoutMac(1); i++) {
            mild.onHelloWithoutMac(1, nowNs);
            ask(mild, 1);
        }
        assertTrue(mild.sendsWithoutMac(1));
    }

    @Test
    void shouldNameThoseThatAreNotHeard() {
        zero.onHelloWithoutMac(2, nowNs);
        assertTrue(zero.notice(nowNs).contains("members 2 do not authenticate"), zero.notice(nowNs));
        final PeerAuthenticator mild = newGuard(0, SECRET, false);
        mild.onHelloWithoutMac(2, nowNs);
        assertEquals("", mild.notice(nowNs));
    }
}

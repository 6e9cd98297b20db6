package io.cairn.engine.net.auth;

import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.net.auth.PortFilter.Verdict;
import org.junit.jupiter.api.Test;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static io.cairn.engine.net.auth.PortFilter.Verdict.ASK;
import static io.cairn.engine.net.auth.PortFilter.Verdict.DROP;
import static io.cairn.engine.net.auth.PortFilter.Verdict.TAKE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class AdmissionControlTest {
    private static final SharedSecret SECRET = new SharedSecret("the secret of this cluster".getBytes(UTF_8));
    private static final SharedSecret EARLIER = new SharedSecret("the secret that it had before".getBytes(UTF_8));
    private static final InetSocketAddress ONE = new InetSocketAddress("127.0.0.1", 5_000);
    private static final InetSocketAddress BESIDE = new InetSocketAddress("127.0.0.1", 5_001);
    private static final InetSocketAddress TWO = new InetSocketAddress("127.0.0.2", 5_000);
    private static final InetSocketAddress THREE = new InetSocketAddress("127.0.0.3", 5_000);
    private static final int STREAM = 7;
    private static final int TERM = 1 << 16;
    private static final int MIB = 1 << 20;

    private long roomBytes = 8L << 30;
    private long nowNs = -3;
    private int session;
    private final AdmissionControl gate = AdmissionControl.ofMember(SECRET.accepting(List.of(EARLIER)), true);
    private final PortFilter clients = gate.open(AdmissionControl.Port.CLIENTS, () -> roomBytes);
    private final PortFilter control = gate.open(AdmissionControl.Port.CONTROL, () -> roomBytes);
    private final PortFilter log = gate.open(AdmissionControl.Port.BULK, () -> roomBytes);

    private SetupFlyweight withPass(final SharedSecret secret, final long ticket) {
        final SetupFlyweight setup = Frames.setup(++session, STREAM, 16 * MIB);
        AdmissionControl.ofClient(secret).newToken().write(setup, ticket);
        return setup;
    }

    private Verdict show(final PortFilter port, final SetupFlyweight setup, final InetSocketAddress sender) {
        return port.onSetup(setup, setup.capacity(), sender, PortFilter.Gate.OPEN, nowNs);
    }

    private Verdict ask(final PortFilter port, final InetSocketAddress sender, final int termLength) {
        return port.onSetup(Frames.setup(++session, STREAM, termLength), SetupFlyweight.HEADER_LENGTH, sender, PortFilter.Gate.OPEN, nowNs);
    }

    private long admittedOfAHundred(final InetSocketAddress sender, final int termLength) {
        return IntStream.range(0, 100).filter(i -> ask(clients, sender, termLength) == TAKE).count();
    }

    private Verdict send(final InetSocketAddress sender, final int termOffset, final int frameLength, final int length) {
        return clients.onData(Frames.data(1, STREAM, termOffset, frameLength, length), length, sender, nowNs);
    }

    @Test
    void shouldGuardNothingWhereEverybodyIsHeard() {
        assertNull(AdmissionControl.ofMember(null, false).open(AdmissionControl.Port.CLIENTS, () -> 0));
        assertNull(AdmissionControl.ofMember(SECRET, false).open(AdmissionControl.Port.BULK, () -> 0));
    }

    @Test
    void shouldTakeAPassOfEverySecretThatIsAccepted() {
        assertEquals(ASK, show(log, withPass(SECRET, 0), ONE));
        final long ticket = log.ticket(ONE, nowNs);
        nowNs += TimeUnit.SECONDS.toNanos(5);
        assertEquals(TAKE, show(log, withPass(SECRET, ticket), ONE));
        assertEquals(TAKE, show(log, withPass(EARLIER, ticket), ONE));
        assertEquals(DROP, show(log, withPass(new SharedSecret(new byte[16]), ticket), ONE));
        assertEquals(1, gate.refusedCount());
    }

    @Test
    void shouldGiveNothingForAPassThatWasRecordedOrChanged() {
        final SetupFlyweight recorded = withPass(SECRET, log.ticket(ONE, nowNs));
        assertEquals(ASK, show(log, recorded, BESIDE));
        assertEquals(ASK, show(log, recorded, TWO));
        assertEquals(ASK, show(clients, recorded, ONE));
        for (int at = 0; at < recorded.capacity(); at++) {
            recorded.putByte(at, (byte)(recorded.getByte(at) ^ 32));
            assertEquals(DROP, show(log, recorded, ONE), "byte " + at);
            recorded.putByte(at, (byte)(recorded.getByte(at) ^ 32));
        }
        nowNs += TimeUnit.SECONDS.toNanos(10);
        assertEquals(ASK, show(log, recorded, ONE));
    }

    @Test
    void shouldTakeAPassWhenStrangersHaveAllPlaces() {
        assertEquals(PendingStreams.SLOTS / 2, admittedOfAHundred(ONE, TERM));
        assertEquals(PendingStreams.SLOTS / 4, admittedOfAHundred(TWO, TERM), "a host takes half of what is free");
        assertEquals(PendingStreams.SLOTS / 8, admittedOfAHundred(THREE, TERM));
        assertEquals(0, admittedOfAHundred(ONE, TERM));
        assertEquals(TAKE, show(clients, withPass(SECRET, clients.ticket(ONE, nowNs)), ONE));
        gate.onClientAuthenticated(1);
        assertEquals(1, admittedOfAHundred(THREE, TERM), "who has proven itself needs no place");
        gate.onReleased(AdmissionControl.Port.CONTROL, 2);
        gate.onReleased(AdmissionControl.Port.CONTROL, 3);
        assertEquals(0, admittedOfAHundred(THREE, TERM));
        gate.onReleased(AdmissionControl.Port.CLIENTS, 2);
        gate.onReleased(AdmissionControl.Port.CLIENTS, 3);
        assertEquals(1, admittedOfAHundred(THREE, TERM), "a stream that has ended needs no place");
    }

    @Test
    void shouldKeepCheckingAClientOfAMemberThatRequiresTls() {
        final AdmissionControl tls = AdmissionControl.ofTlsMember(null);
        final PortFilter port = tls.open(AdmissionControl.Port.CLIENTS, () -> roomBytes);
        assertEquals(TAKE, ask(port, ONE, TERM));
        assertEquals(DROP, ask(port, ONE, 2 * MIB));
        tls.onClientAuthenticated(1);
        assertEquals(DROP, port.onData(Frames.data(1, STREAM, 0, 2 * TERM, 64), 64, ONE, nowNs));
        assertEquals(TAKE, port.onData(Frames.data(1, STREAM, 64, 64, 64), 64, ONE, nowNs));
        tls.onClientClosed(1);
        assertEquals(DROP, port.onData(Frames.data(1, STREAM, 0, 64, 64), 64, ONE, nowNs));
    }

    @Test
    void shouldBoundTheMemoryOfStrangers() {
        assertEquals(0, admittedOfAHundred(ONE, 256 * MIB));
        assertEquals(DROP, ask(control, ONE, MIB));
        assertEquals(PendingStreams.BYTES_MAX / (48 * MIB), admittedOfAHundred(ONE, 16 * MIB));
        nowNs += AdmittedStream.EXPIRY_NS + 1;
        roomBytes = 100 * MIB;
        assertEquals(0, admittedOfAHundred(ONE, 32 * MIB));
        assertEquals(1, admittedOfAHundred(ONE, 16 * MIB), "a client without a token, alone");
    }

    @Test
    void shouldDismissStrangersThatHaveHadTheirTimeWhenAnotherWaits() {
        admittedOfAHundred(ONE, TERM);
        nowNs += PendingStreams.AUTH_TIMEOUT_NS + 1;
        assertEquals(TAKE, send(ONE, 0, 64, 64));
        assertEquals(PortFilter.Verdict.BUSY, ask(clients, ONE, TERM));
        nowNs += AdmittedStream.EXPIRY_NS;
        assertEquals(DROP, send(ONE, 64, 64, 64));
        assertEquals(PendingStreams.SLOTS / 2 - 1, admittedOfAHundred(ONE, TERM), "the driver may still have the one that spoke");
        nowNs++;
        assertEquals(1, admittedOfAHundred(ONE, TERM));
    }

    @Test
    void shouldGiveLongStreamsWithoutAPassOnlyToTheHostOfAMember() {
        assertEquals(TAKE, ask(control, ONE, TERM));
        assertEquals(DROP, ask(log, BESIDE, 16 * MIB));
        gate.onMemberAuthenticated(1);
        assertEquals(TAKE, ask(log, BESIDE, 16 * MIB));
        assertEquals(DROP, ask(log, TWO, 16 * MIB));
        nowNs += AdmittedStream.EXPIRY_NS + 1;
        assertEquals(DROP, ask(log, BESIDE, 16 * MIB));
    }

    @Test
    void shouldKeepAStreamToTheSocketThatAskedForIt() {
        assertEquals(ASK, send(ONE, 0, 64, 64));
        assertEquals(TAKE, show(clients, withPass(SECRET, clients.ticket(ONE, nowNs)), ONE));
        assertEquals(DROP, send(BESIDE, 0, 64, 64));
        assertEquals(DROP, show(clients, Frames.setup(1, STREAM, TERM), BESIDE));
        assertEquals(TAKE, send(ONE, 640, 64, 64), "in any order");
    }

    @Test
    void shouldTakeOnlyWholeFramesInOrderOfAStranger() {
        assertEquals(TAKE, ask(clients, ONE, TERM));
        for (final int frameLength : new int[] {Integer.MIN_VALUE, -1, 0, 31, 32, 65, TERM + 1, Integer.MAX_VALUE}) {
            assertEquals(DROP, send(ONE, 0, frameLength, 64), "length " + frameLength);
        }
        for (final int termOffset : new int[] {-32, 8, 64, TERM}) {
            assertEquals(DROP, send(ONE, termOffset, 64, 64), "offset " + termOffset);
        }
        assertEquals(TAKE, send(ONE, 0, 50, 64));
        clients.onImageMissing(1);
        assertEquals(TAKE, send(ONE, 0, 50, 64), "the driver did not have it");
        assertEquals(DROP, send(ONE, 32, 64, 64), "it overlaps");
        assertEquals(DROP, show(clients, Frames.setup(1, STREAM, TERM), ONE));
        final DataHeaderFlyweight padding = Frames.data(1, STREAM, 64, TERM - 64, 32);
        padding.headerType(HeaderFlyweight.HDR_TYPE_PAD);
        assertEquals(TAKE, clients.onData(padding, 32, ONE, nowNs));
        assertEquals(TAKE, clients.onData(Frames.data(1, STREAM, 0, 64, 64).termId(1), 64, ONE, nowNs));
    }

    @Test
    void shouldRefuseSetupsThatNoDriverMakes() {
        for (final SetupFlyweight setup : List.of(
            Frames.setup(1, STREAM, TERM + 32), Frames.setup(1, STREAM, 1_024), Frames.setup(1, STREAM, Integer.MIN_VALUE),
            Frames.setup(1, STREAM, TERM).mtuLength(7), Frames.setup(1, STREAM, TERM).mtuLength(TERM / 2),
            Frames.setup(1, STREAM, TERM).termOffset(TERM), Frames.setup(1, STREAM, TERM).activeTermId(-1))) {
            assertEquals(DROP, show(clients, setup, ONE));
        }
        assertEquals(DROP, clients.onSetup(Frames.setup(1, STREAM, TERM), 8, ONE, PortFilter.Gate.OPEN, nowNs));
    }

    @Test
    void shouldAskAStrangerForAGapOnceForEachDatagram() {
        ask(clients, ONE, TERM);
        assertEquals(TAKE, send(ONE, 640, 0, 32));
        assertTrue(clients.maySendNak(1));
        assertFalse(clients.maySendNak(1));
        gate.onClientAuthenticated(1);
        assertTrue(clients.maySendNak(1));
    }
}

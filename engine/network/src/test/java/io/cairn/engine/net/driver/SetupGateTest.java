package io.cairn.engine.net.driver;

import io.cairn.engine.net.auth.Frames;
import io.cairn.engine.net.auth.PortFilter.Verdict;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

import static io.cairn.engine.net.auth.PortFilter.Verdict.BUSY;
import static io.cairn.engine.net.auth.PortFilter.Verdict.DROP;
import static io.cairn.engine.net.auth.PortFilter.Verdict.TAKE;
import static org.junit.jupiter.api.Assertions.assertEquals;

final class SetupGateTest {
    private static final long SECOND_NS = TimeUnit.SECONDS.toNanos(1);

    private final SetupGate gate = new SetupGate();
    private long nowNs;

    @BeforeEach
    void readEmptySocket() {
        gate.onRead(0, true, nowNs);
    }

    private Verdict ask(final int client, final int sessionId, final boolean isTrusted) {
        return gate.admit(
            Frames.setup(sessionId, TransportChannels.CLIENT_STREAM, 1 << 20), new InetSocketAddress("127.0.0.1", 1 + client), isTrusted, nowNs);
    }

    private void takeAllPlaces() {
        for (int client = 0; client < SetupGate.PLACES; client++) {
            assertEquals(TAKE, ask(client, client, true));
        }
    }

    @Test
    void shouldAdmitNoAttemptOfABacklogUntilItsClientRepeatsIt() {
        nowNs += SECOND_NS;
        for (int frame = 0; frame < 50; frame++) {
            assertEquals(BUSY, ask(0, frame / 10, true));
            gate.onRead(1, false, nowNs);
        }
        gate.onRead(0, true, nowNs);
        assertEquals(TAKE, ask(0, 4, true));
    }

    @Test
    void shouldAdmitTheFirstAttemptWhenTheSocketWasTooEmptyToBeRead() {
        for (int cycle = 0; cycle < 100; cycle++) {
            nowNs += SECOND_NS / 20;
            gate.onCycle(nowNs);
        }
        assertEquals(100, gate.passCount());
        assertEquals(TAKE, ask(0, 7, true));
    }

    @Test
    void shouldTakeNeitherAPauseNorABacklogForAnEmptySocket() {
        gate.onCycle(nowNs);
        nowNs += SECOND_NS;
        for (int cycle = 0; cycle < 10; cycle++) {
            gate.onCycle(nowNs);
            assertEquals(BUSY, ask(0, 7, true));
            gate.onRead(1, false, nowNs);
        }
    }

    @Test
    void shouldNotLetRetriesKeepAPlaceForLonger() {
        takeAllPlaces();
        nowNs += SetupGate.PLACE_NS;
        readEmptySocket();
        takeAllPlaces();
        nowNs++;
        assertEquals(TAKE, ask(100, 100, true));
    }

    @Test
    void shouldAdmitAWaitingClientIfEveryDutyCycleIsLong() {
        nowNs += SECOND_NS;
        assertEquals(BUSY, ask(0, 7, true));
        gate.onRead(1, true, nowNs);
        nowNs += SECOND_NS;
        assertEquals(TAKE, ask(0, 7, true));
    }

    @Test
    void shouldAdmitAClientWithATokenWhileAFloodKeepsTheSocketFull() {
        nowNs += SECOND_NS;
        for (int sessionId = 100; sessionId < 10_000; sessionId++) {
            assertEquals(BUSY, ask(1, sessionId, false));
        }
        assertEquals(BUSY, ask(0, 7, true));
        gate.onRead(SetupGate.PASS_DATAGRAMS, false, nowNs);
        nowNs += SECOND_NS;
        assertEquals(TAKE, ask(0, 7, true));
    }

    @Test
    void shouldAdmitTheNextClientWhenAHandshakeEndsOrIsOverdue() {
        takeAllPlaces();
        assertEquals(BUSY, ask(100, 100, true));
        gate.onSettled(3);
        assertEquals(TAKE, ask(100, 100, true));
        assertEquals(BUSY, ask(101, 101, true));

        nowNs += SetupGate.PLACE_NS + 1;
        readEmptySocket();
        assertEquals(TAKE, ask(101, 101, true));
    }

    @Test
    void shouldLeaveThePlacesToOthersWhenAClientKeepsFailingOrHasNoToken() {
        for (int sessionId = 100; sessionId < 200; sessionId++) {
            assertEquals(sessionId < 100 + SetupGate.PLACE_STREAMS ? TAKE : BUSY, ask(0, sessionId, true));
            assertEquals(TAKE, ask(sessionId, -sessionId, false));
        }
        assertEquals(TAKE, ask(0, 100, true));
        gate.onSettled(100);
        takeAllPlaces();
    }

    @Test
    void shouldNotResumeTheStreamOfALostConnection() {
        assertEquals(DROP, gate.admit(
            Frames.setup(1, TransportChannels.CLIENT_STREAM, 1 << 20).termOffset(96), new InetSocketAddress("127.0.0.1", 1), true, nowNs));
    }
}

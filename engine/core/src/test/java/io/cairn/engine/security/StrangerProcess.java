package io.cairn.engine.security;

import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import io.cairn.engine.net.auth.Frames;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.rpc.protocol.ClientCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import org.agrona.BitUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import static io.aeron.protocol.DataHeaderFlyweight.HEADER_LENGTH;

/**
 * The unauthenticated peer of {@link StrangerProcessTest}. Sends to the ports of the test's members on the loopback, from two addresses, and exits by
 * itself.
 */
final class StrangerProcess {
    private static final long LIFE_NS = TimeUnit.MINUTES.toNanos(3);
    private static final int ROUNDS_MAX = 10_000;
    private static final int CONNECTIONS = 3;
    private static final int HELLO_LENGTH = 32;

    private final Random random = new Random(5);
    private final ClientCodec codec = new ClientCodec();
    private final int firstPort;
    private final int ports;
    private final List<String> recorded;
    private DatagramSocket socket;
    private int repeated;

    private StrangerProcess(final int firstPort, final int members, final List<String> recorded) {
        this.firstPort = firstPort;
        ports = members * TransportChannels.PORTS;
        this.recorded = recorded;
    }

    /** @param arguments first port of the first member, number of members, file with a line of port and datagram for each that was recorded. */
    public static void main(final String[] arguments) throws IOException {
        new StrangerProcess(Integer.parseInt(arguments[0]), Integer.parseInt(arguments[1]), Files.readAllLines(Path.of(arguments[2]))).run();
    }

    private void run() throws IOException {
        final long startNs = System.nanoTime();
        try (DatagramSocket beside = new DatagramSocket(new InetSocketAddress("127.0.0.1", 0));
            DatagramSocket elsewhere = new DatagramSocket(new InetSocketAddress("127.0.0.3", 0))) {
            for (int round = 0; round < ROUNDS_MAX && System.nanoTime() - startNs < LIFE_NS; round++) {
                socket = round % 2 == 0 ? beside : elsewhere;
                for (int i = 0; i < ports; i++) {
                    visit(i, round);
                    repeat();
                    LockSupport.parkNanos(1_000_000);
                }
            }
        }
    }

    /** Asks for another stream, and uses the one that this socket asked for before. */
    private void visit(final int number, final int round) throws IOException {
        final int port = firstPort + number;
        final int distance = number % TransportChannels.PORTS;
        final int stream = distance == 0 ? TransportChannels.CLIENT_STREAM : TransportChannels.clientStream(0) + number;
        final int termLength = 1 << 16 + (round % 3 == 2 ? random.nextInt(15) : 0);
        send(port, Arrays.copyOf(Frames.setup(round, stream, termLength).byteArray(), SetupFlyweight.HEADER_LENGTH));
        final int session = round - 2;
        int offset = 0;
        for (int id = 1; distance == 0 && id <= CONNECTIONS; id++) {
            offset += say(port, session, offset, new ClientMessage().reset(ClientMessage.CONNECT, id));
            offset += say(port, session, offset, new ClientMessage().reset(ClientMessage.CLOSED, id));
        }
        // A frame that leads out of its term, and a gap that is never filled.
        send(port, Frames.data(session, stream, offset, Integer.MAX_VALUE - random.nextInt(64), 2 * HEADER_LENGTH).byteArray());
        send(port, Frames.data(session, stream, offset + 1_024, 0, HEADER_LENGTH).byteArray());
        final byte[] noise = new byte[8 + random.nextInt(1_400)];
        random.nextBytes(noise);
        new HeaderFlyweight(new UnsafeBuffer(noise)).version(HeaderFlyweight.CURRENT_VERSION).headerType(random.nextInt(12));
        send(port, noise);
    }

    private int say(final int port, final int session, final int offset, final ClientMessage message) throws IOException {
        final int length = HEADER_LENGTH + ClientCodec.PREFIX_LENGTH + HELLO_LENGTH;
        final DataHeaderFlyweight frame = Frames.data(session, TransportChannels.CLIENT_STREAM, offset, length, BitUtil.align(length, HEADER_LENGTH));
        message.responsePort = socket.getLocalPort();
        message.responseStream = 7;
        codec.encode(message, frame, length - HELLO_LENGTH, HELLO_LENGTH, frame, HEADER_LENGTH);
        send(port, frame.byteArray());
        return frame.capacity();
    }

    /** As it was; then a setup without its pass, or the end of the stream in the name of its sender. */
    private void repeat() throws IOException {
        final String[] line = recorded.get(repeated++ % recorded.size()).split(" ");
        final int port = Integer.parseInt(line[0]);
        final byte[] datagram = HexFormat.of().parseHex(line[1]);
        send(port, datagram);
        final HeaderFlyweight header = new HeaderFlyweight(new UnsafeBuffer(datagram));
        if (header.headerType() == HeaderFlyweight.HDR_TYPE_SETUP) {
            send(port, Arrays.copyOf(datagram, SetupFlyweight.HEADER_LENGTH));
        } else {
            header.flags(DataHeaderFlyweight.BEGIN_END_EOS_AND_REVOKED_FLAGS).frameLength(0);
            send(port, Arrays.copyOf(datagram, HEADER_LENGTH));
        }
    }

    private void send(final int port, final byte[] datagram) throws IOException {
        socket.send(new DatagramPacket(datagram, datagram.length, new InetSocketAddress("127.0.0.1", port)));
    }
}

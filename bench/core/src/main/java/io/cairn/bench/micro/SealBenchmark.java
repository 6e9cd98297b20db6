package io.cairn.bench.micro;

import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.net.auth.AuthenticatedStream;
import io.cairn.engine.net.auth.PeerAuthenticator;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * Benchmarks message authentication between members that share a secret: the sender computes a MAC ({@code seal}) and the receiver verifies it
 * ({@code judge}). A heartbeat has about 100 bytes.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class SealBenchmark {
    private static final SharedSecret SECRET = new SharedSecret("no secret, but long enough for one".getBytes(StandardCharsets.US_ASCII));

    /** Length of the message, excluding the MAC. */
    @Param({"100", "400", "4096"})
    public int lengthBytes;

    private PeerAuthenticator sender;
    private PeerAuthenticator receiver;
    private UnsafeBuffer message;

    /** Runs the handshake in which sender and receiver agree on a key. */
    @Setup
    public void handshake() {
        sender = new PeerAuthenticator(0, null, SECRET.keysFor("benchmark"), true, 0);
        receiver = new PeerAuthenticator(1, null, SECRET.keysFor("benchmark"), true, 0);
        final int asked = sender.encodeRequest(1, 0);
        receiver.onHandshake(sender.encoded(), 0, asked, 0);
        final int answered = receiver.encodeResponse(sender.encoded(), 0, 0);
        sender.onHandshake(receiver.encoded(), 0, answered, 0);
        message = new UnsafeBuffer(BufferUtil.allocateDirectAligned(AuthenticatedStream.MAC_HEADER_LENGTH + lengthBytes, 64));
        seal();
    }

    @Benchmark
    public boolean seal() {
        final boolean isKeyed = sender.control().loadSendKey(1);
        sender.control().sign(1, message, 0, lengthBytes);
        return isKeyed;
    }

    /** Verifies the MAC. The message is never marked as received, so replay protection does not reject the repetitions. */
    @Benchmark
    public boolean judge() {
        return receiver.verify(receiver.control(), message, 0, AuthenticatedStream.MAC_HEADER_LENGTH + lengthBytes, null, 0, 0);
    }
}

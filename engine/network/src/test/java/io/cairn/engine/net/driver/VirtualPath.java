package io.cairn.engine.net.driver;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.auth.AdmissionControl;
import org.agrona.CloseHelper;
import org.agrona.LangUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Streams of a real media driver that share a link with a delay, a rate, a drop-tail queue and random loss. One thread runs all in virtual time. */
final class VirtualPath implements AutoCloseable {
    private static final long STEP_NS = 250_000;
    private static final int CYCLES_MAX = 256;
    private static final int MESSAGE_LENGTH = 16_000;

    record Link(int roundTripMs, int megabits, int queueBytes, double loss) {
    }

    /** Rates are in MiB/s. The overhead is bytes sent for each byte delivered, and the overflow is the share of datagrams that the queue dropped. */
    record Result(double rate, double slowestRate, double overhead, double overflow, double meanQueueMs) {
    }

    private record Datagram(long dueNs, ByteBuffer bytes, DatagramChannel socket, SocketAddress to) {
    }

    private static final class Flow {
        private DatagramChannel relay;
        private SocketAddress sender;
        private SocketAddress receiver;
        private ExclusivePublication publication;
        private Subscription subscription;
        private long deliveredBytes;
    }

    private final List<Flow> flows = new ArrayList<>();
    private final ArrayDeque<Datagram> forward = new ArrayDeque<>();
    private final ArrayDeque<Datagram> backward = new ArrayDeque<>();
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 16);
    private final UnsafeBuffer message = new UnsafeBuffer(new byte[MESSAGE_LENGTH]);
    private final Random random = new Random(1);
    private final MediaDriver driver;
    private final Aeron aeron;
    private Link link;
    private double reordering;
    private long nowNs = TimeUnit.SECONDS.toNanos(1);
    private long freeNs;
    private long sentBytes;
    private long sentCount;
    private long overflowCount;
    private long queuedNs;

    VirtualPath(final Path directory) {
        final MediaDriver.Context context = new MediaDriver.Context().aeronDirectoryName(directory.resolve("aeron").toString())
            .threadingMode(ThreadingMode.INVOKER).asyncExecutorEnabled(false).nanoClock(() -> nowNs).dirDeleteOnShutdown(true)
            .clientLivenessTimeoutNs(TimeUnit.HOURS.toNanos(1)).publicationUnblockTimeoutNs(TimeUnit.HOURS.toNanos(2))
            .errorHandler(LangUtil::rethrowUnchecked);
        new DriverSockets(context, AdmissionControl.ofClient(null), null, new PathFaults(LangUtil::rethrowUnchecked), SocketBuffers.granted());
        driver = MediaDriver.launch(context);
        aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(context.aeronDirectoryName()).useConductorAgentInvoker(true)
            .driverAgentInvoker(driver.sharedAgentInvoker()).driverTimeoutMs(TimeUnit.MINUTES.toMillis(5)).errorHandler(LangUtil::rethrowUnchecked));
    }

    /** Adds a stream that sends as fast as it can. */
    void addStream(final int termLength, final int mtuLength) throws IOException {
        final Flow flow = new Flow();
        flows.add(flow);
        flow.relay = DatagramChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
        flow.relay.setOption(StandardSocketOptions.SO_RCVBUF, SocketBuffers.WANTED_BYTES).configureBlocking(false);
        flow.subscription = aeron.addSubscription("aeron:udp?endpoint=127.0.0.1:0", flows.size());
        flow.publication = aeron.addExclusivePublication(
            "aeron:udp?endpoint=127.0.0.1:" + flow.relay.socket().getLocalPort() + "|term-length=" + termLength + "|mtu=" + mtuLength, flows.size());
        flow.receiver = new InetSocketAddress("127.0.0.1", Endpoints.port(flow.subscription.resolvedEndpoint()));
    }

    /** From now on, this share of the datagrams overtakes the one before it. */
    void reorder(final double share) {
        reordering = share;
    }

    Result run(final Link over, final int durationMs) throws IOException {
        link = over;
        sentBytes = 0;
        sentCount = 0;
        overflowCount = 0;
        queuedNs = 0;
        flows.forEach(flow -> flow.deliveredBytes = 0);
        for (final long endNs = nowNs + TimeUnit.MILLISECONDS.toNanos(durationMs); nowNs < endNs; nowNs += STEP_NS) {
            deliver(forward);
            deliver(backward);
            for (int i = 0, work = 1; i < CYCLES_MAX && work > 0; i++) {
                work = driver.sharedAgentInvoker().invoke();
            }
            aeron.conductorAgentInvoker().invoke();
            for (final Flow flow : flows) {
                step(flow);
            }
        }
        final long bytes = flows.stream().mapToLong(flow -> flow.deliveredBytes).sum();
        final long leastBytes = flows.stream().mapToLong(flow -> flow.deliveredBytes).min().orElseThrow();
        final double toRate = 1e3 / durationMs / (1 << 20);
        return new Result(
            bytes * toRate, leastBytes * toRate, (double)sentBytes / bytes, (double)overflowCount / sentCount, queuedNs / 1e6 / sentCount);
    }

    private void step(final Flow flow) throws IOException {
        flow.subscription.poll((data, offset, length, header) -> flow.deliveredBytes += length, Integer.MAX_VALUE);
        for (long position = 1; position > 0;) {
            position = flow.publication.offer(message);
        }
        for (SocketAddress from = flow.relay.receive(buffer.clear()); from != null; from = flow.relay.receive(buffer.clear())) {
            final ByteBuffer bytes = ByteBuffer.allocate(buffer.position()).put(buffer.flip()).flip();
            final long delayNs = TimeUnit.MILLISECONDS.toNanos(link.roundTripMs) / 2;
            if (from.equals(flow.receiver)) {
                backward.add(new Datagram(nowNs + delayNs, bytes, flow.relay, flow.sender));
                continue;
            }
            flow.sender = from;
            sentBytes += bytes.limit();
            sentCount++;
            freeNs = Math.max(freeNs, nowNs);
            queuedNs += freeNs - nowNs;
            if ((freeNs - nowNs) * link.megabits / 8_000 + bytes.limit() > link.queueBytes) {
                overflowCount++;
            } else {
                freeNs += bytes.limit() * 8_000L / link.megabits;
                final Datagram overtaken = reordering > 0 && random.nextDouble() < reordering ? forward.pollLast() : null;
                forward.add(new Datagram(freeNs + delayNs, bytes, flow.relay, flow.receiver));
                if (overtaken != null) {
                    forward.add(overtaken);
                }
            }
        }
    }

    private void deliver(final ArrayDeque<Datagram> queue) throws IOException {
        while (!queue.isEmpty() && queue.peek().dueNs <= nowNs) {
            final Datagram datagram = queue.remove();
            if (random.nextDouble() >= link.loss) {
                datagram.socket.send(datagram.bytes, datagram.to);
            }
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(aeron, driver);
        flows.forEach(flow -> CloseHelper.close(flow.relay));
    }
}

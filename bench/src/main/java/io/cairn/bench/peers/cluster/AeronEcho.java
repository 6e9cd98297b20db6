package io.cairn.bench.peers.cluster;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.aeron.logbuffer.FragmentHandler;
import io.cairn.bench.cluster.InvokedDriver;
import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.cluster.ProcessCluster;
import io.cairn.bench.load.Target;
import io.cairn.bench.process.Programs;
import io.cairn.bench.process.Threads;
import org.agrona.CloseHelper;
import org.agrona.concurrent.NoOpLock;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The floor of a put to one member: a process that returns the put's bytes over Aeron, and stores nothing. At each end one thread runs the media
 * driver too. The process exits when its standard input is closed. Not thread-safe.
 */
final class AeronEcho implements Members, Target {
    static final String CONFIGURATION = "no store: a spinning thread returns the bytes of each put over Aeron and UDP";
    private static final long REST_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(60);

    private final Commands commands;
    private final UnsafeBuffer message;
    private final FragmentHandler onEcho;
    private Process process;
    private End end;
    private Completions completions;

    /** One end of the connection. */
    private static final class End implements AutoCloseable {
        private static final int STREAM = 1;

        private final InvokedDriver driver = new InvokedDriver();
        private final AeronErrors errors = new AeronErrors();
        private final Aeron aeron;
        private final Subscription in;
        private final ExclusivePublication out;

        End(final int ownPort, final int otherPort) {
            aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(driver.directory().toString()).driverAgentInvoker(driver.invoker())
                .useConductorAgentInvoker(true).clientLock(NoOpLock.INSTANCE).errorHandler(errors));
            in = aeron.addSubscription(channel(ownPort), STREAM);
            out = aeron.addExclusivePublication(channel(otherPort), STREAM);
        }

        private static String channel(final int port) {
            return "aeron:udp?term-length=1m|endpoint=127.0.0.1:" + port;
        }

        void doWork() {
            errors.check();
            aeron.conductorAgentInvoker().invoke();
            driver.invoker().invoke();
        }

        @Override
        public void close() {
            CloseHelper.closeAll(aeron, driver);
        }
    }

    AeronEcho(final MemberSettings settings) {
        commands = new Commands(settings.bytes());
        message = new UnsafeBuffer(new byte[commands.length()]);
        onEcho = (buffer, offset, length, header) -> completions.onCompletion((int) buffer.getLong(offset), OK);
        try {
            final int port = LoopbackPorts.findFree(2);
            final List<String> command = MemberProcess.javaCommand(settings.jvmFlags(), AeronEcho.class.getName());
            command.addAll(List.of(Integer.toString(port + 1), Integer.toString(port)));
            process = start(command);
            end = new End(port, port + 1);
            if (!Threads.await(ProcessCluster.READY_TIMEOUT_NS, end::doWork, () -> end.in.isConnected() && end.out.isConnected())) {
                throw new IllegalStateException("the process that echoes did not connect");
            }
        } catch (final RuntimeException ex) {
            close();
            throw ex;
        }
    }

    private static Process start(final List<String> command) {
        try {
            return new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    @Override
    public int submit(final int operation, final int key, final int slot) {
        commands.encode(message, 0, key, slot);
        return end.out.offer(message) > 0 ? ACCEPTED : BACK_PRESSURED;
    }

    @Override
    public int poll(final Completions handler, final int limit) {
        completions = handler;
        end.doWork();
        return end.in.poll(onEcho, limit);
    }

    @Override
    public Target target() {
        return this;
    }

    @Override
    public BooleanSupplier takeSnapshots() {
        throw new UnsupportedOperationException("an echo has no state");
    }

    @Override
    public List<ProcessHandle> processes() {
        return List.of(process.toHandle());
    }

    @Override
    public void keepAlive() {
        end.doWork();
    }

    @Override
    public String lastFailure() {
        return process.isAlive() ? "" : "the process that echoes ended with code " + process.exitValue();
    }

    @Override
    public void close() {
        CloseHelper.quietClose(end);
        if (process != null) {
            CloseHelper.quietCloseAll(process.getOutputStream(), () -> Programs.await(process, EXIT_TIMEOUT));
        }
    }

    /** The process that echoes. The arguments are its port and the client's. It sleeps while no messages arrive, for other products' turns. */
    public static void main(final String[] args) {
        final Thread input = Threads.startDaemon("echo-input", () -> CloseHelper.close(() -> System.in.transferTo(OutputStream.nullOutputStream())));
        try (End end = new End(Integer.parseInt(args[0]), Integer.parseInt(args[1]))) {
            final FragmentHandler echo = (buffer, offset, length, header) -> {
                while (end.out.offer(buffer, offset, length) < 0 && input.isAlive()) {
                    end.doWork();
                }
            };
            long activeNs = System.nanoTime();
            boolean isOpen = true;
            while (isOpen) {
                end.doWork();
                if (end.in.poll(echo, 1) > 0) {
                    activeNs = System.nanoTime();
                } else if (System.nanoTime() - activeNs > REST_NS) {
                    Threads.sleep(REST_NS / 10);
                    isOpen = input.isAlive();
                }
            }
        }
    }
}

package io.cairn.engine.net.driver;

import io.aeron.driver.Receiver;
import io.aeron.driver.Sender;
import io.cairn.wal.io.system.Fallbacks;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.CompositeAgent;
import org.agrona.concurrent.NanoClock;

import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The duty cycle of a media driver in invoker mode. Aeron's own cycle sends one datagram per stream, polls every socket and runs the conductor. This
 * one runs the sender for as long as it sends full datagrams. It also leaves out the conductor after a short message, which can be read without it.
 *
 * <p>The conductor moves the flow control windows and detects loss, so it is put off for at most {@link #FULL_BYTES} and {@link #DEFERRAL_MAX_NS}. A
 * cycle without traffic always runs it, and only such a cycle lets the owner sleep. Owned by the thread that invokes the driver.
 */
final class DriverCycle implements Agent {
    /** The driver reports its work in bytes. If one cycle moved at least this many, more datagrams are probably waiting. */
    static final int FULL_BYTES = 1_024;
    static final int DATAGRAMS_MAX = 32;
    static final long DEFERRAL_MAX_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Agent sender;
    private final Agent receiver;
    /** The conductor, and whatever else the driver consists of. */
    private final Agent conductor;
    private final NanoClock clock;
    /** The bytes sent and received since the conductor ran, which was at {@link #conductedNs}. */
    private int deferredBytes;
    private long conductedNs;
    private boolean hasMore;

    /** Stands for a part that could not be taken out of the driver, and so runs with the conductor. */
    private record Absent(String roleName) implements Agent {
        @Override
        public int doWork() {
            return 0;
        }
    }

    DriverCycle(final Agent sender, final Agent receiver, final Agent conductor, final NanoClock clock) {
        this.sender = sender;
        this.receiver = receiver;
        this.conductor = conductor;
        this.clock = clock;
        conductedNs = clock.nanoTime();
    }

    /** @param driver the composite agent of a driver in invoker mode. */
    static DriverCycle of(final Agent driver, final NanoClock clock) {
        final List<Agent> agents = agentsOf(driver);
        return new DriverCycle(select(agents, Sender.class::isInstance), select(agents, Receiver.class::isInstance),
            select(agents, agent -> !(agent instanceof Sender || agent instanceof Receiver)), clock);
    }

    private static List<Agent> agentsOf(final Agent driver) {
        try {
            final Field field = CompositeAgent.class.getDeclaredField("agents");
            field.setAccessible(true);
            return List.of((Agent[])field.get(driver));
        } catch (final ReflectiveOperationException | InaccessibleObjectException | IllegalArgumentException | ClassCastException ex) {
            Fallbacks.report("aeron-bursts", "datagrams are sent one at a time, which is slower; put the supported Aeron version on the class path");
            return List.of(driver);
        }
    }

    private static Agent select(final List<Agent> agents, final Predicate<Agent> isWanted) {
        final List<Agent> wanted = agents.stream().filter(isWanted).toList();
        return switch (wanted.size()) {
            case 0 -> new Absent("none");
            case 1 -> wanted.get(0);
            default -> new CompositeAgent(wanted);
        };
    }

    @Override
    public int doWork() throws Exception {
        hasMore = false;
        final int traffic = send() + receiver.doWork();
        final boolean wasUpToDate = deferredBytes == 0;
        deferredBytes += traffic;
        final long nowNs = clock.nanoTime();
        if (traffic > 0 && deferredBytes < FULL_BYTES && nowNs - conductedNs < DEFERRAL_MAX_NS) {
            return traffic;
        }
        deferredBytes = 0;
        conductedNs = nowNs;
        final int conducted = conductor.doWork();
        // Catching up with short messages counts as work too, but leaves nothing to send.
        final boolean hasRunCommands = wasUpToDate && conducted > 0;
        hasMore = traffic > 0 || hasRunCommands;
        return traffic + conducted;
    }

    private int send() throws Exception {
        int sent = 0;
        for (int i = 0, bytes = FULL_BYTES; i < DATAGRAMS_MAX && bytes >= FULL_BYTES; i++) {
            bytes = sender.doWork();
            sent += bytes;
        }
        return sent;
    }

    /** Returns true if another cycle should follow the last one at once. Otherwise the owner should first handle what has arrived. */
    boolean hasMore() {
        return hasMore;
    }

    @Override
    public String roleName() {
        return "driver-cycle";
    }
}

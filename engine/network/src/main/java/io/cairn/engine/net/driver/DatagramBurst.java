package io.cairn.engine.net.driver;

import io.aeron.driver.Sender;
import io.cairn.wal.io.system.Fallbacks;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.CompositeAgent;

import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.util.Arrays;

/**
 * Runs only the driver's sender while it keeps sending full datagrams. This is cheaper than full duty cycles in invoker mode, each of which sends one
 * datagram per stream but polls every socket and runs the conductor. Owned by the thread that invokes the driver.
 */
final class DatagramBurst implements Agent {
    /** The driver reports its work in bytes. If one cycle moved at least this many, more datagrams are probably waiting. */
    static final int FULL_BYTES = 1_024;

    static final int DATAGRAMS_MAX = 32;

    private final Agent[] agents;

    /** @param driver the composite agent of a driver in invoker mode. */
    DatagramBurst(final Agent driver) {
        agents = Arrays.stream(agentsOf(driver)).filter(Sender.class::isInstance).toArray(Agent[]::new);
        if (agents.length == 0) {
            Fallbacks.report("aeron-bursts", "datagrams are sent one at a time, which is slower; put the supported Aeron version on the class path");
        }
    }

    private static Agent[] agentsOf(final Agent driver) {
        try {
            final Field field = CompositeAgent.class.getDeclaredField("agents");
            field.setAccessible(true);
            return (Agent[])field.get(driver);
        } catch (final ReflectiveOperationException | InaccessibleObjectException | IllegalArgumentException | ClassCastException ex) {
            return new Agent[0];
        }
    }

    @Override
    public int doWork() throws Exception {
        int work = 0;
        for (final Agent agent : agents) {
            for (int i = 0, bytes = FULL_BYTES; i < DATAGRAMS_MAX && bytes >= FULL_BYTES; i++) {
                bytes = agent.doWork();
                work += bytes;
            }
        }
        return work;
    }

    @Override
    public String roleName() {
        return "datagram-burst";
    }
}

package io.cairn.engine.net.driver;

import io.aeron.Aeron;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.cairn.engine.net.auth.AdmissionControl;

/**
 * A client that a test made, of a driver without threads; neither is ever built anew.
 *
 * @param current its conductor is run by whoever has links.
 * @param driver  run by them as well.
 */
public record GivenAeron(Aeron current, MediaDriver driver) implements AeronSource {
    private static final AdmissionControl NONE = AdmissionControl.ofClient(null);

    @Override
    public AdmissionControl admission() {
        return NONE;
    }

    @Override
    public Subscription subscribe(final String channel, final int streamId) {
        return current.addSubscription(channel, streamId);
    }

    @Override
    public int invoke(final int driverTurns) {
        return current.conductorAgentInvoker().invoke() + driver.sharedAgentInvoker().invoke();
    }

    @Override
    public boolean sharesSockets() {
        return false;
    }

    @Override
    public PathFaults pathFaults() {
        return null;
    }

    @Override
    public Sleeper sleeper() {
        return null;
    }

    @Override
    public RequestStreams requestStreams() {
        return null;
    }
}

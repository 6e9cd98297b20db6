package io.cairn.engine.pipeline;

import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.node.storage.SimulationHooks;
import org.agrona.concurrent.Agent;

import java.util.SplittableRandom;

/**
 * Every agent of an engine on one thread, one duty cycle at a time, in an order drawn from a seed: what threads do by chance happens here by
 * choice, and again.
 */
final class HandDrivenAgents implements Agent {
    private static final int SLOW_ONE_OF = 20;

    private final SplittableRandom random;
    private final int slow;
    private final SimulationHooks hooks;
    private final Agent[] agents;

    /**
     * @param settings give the seed of the order, and the agents that are slow or blocked.
     * @param agents   to be driven.
     */
    HandDrivenAgents(final NodeSettings settings, final Agent... agents) {
        random = new SplittableRandom(settings.scheduleSeed());
        slow = settings.slowAgent();
        hooks = settings.hooks();
        this.agents = agents;
    }

    @Override
    public int doWork() throws Exception {
        final int chosen = random.nextInt(agents.length);
        return chosen == slow && random.nextInt(SLOW_ONE_OF) != 0 || hooks.isBlocked(chosen) ? 0 : agents[chosen].doWork();
    }

    @Override
    public void onStart() {
        for (final Agent agent : agents) {
            agent.onStart();
        }
    }

    @Override
    public void onClose() {
        for (final Agent agent : agents) {
            agent.onClose();
        }
    }

    @Override
    public String roleName() {
        return "cairn-hand-driven";
    }
}

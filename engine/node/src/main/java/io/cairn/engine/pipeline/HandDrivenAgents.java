package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.local.LocalWrites;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.SimulationHooks;
import org.agrona.concurrent.Agent;

import java.util.SplittableRandom;

/**
 * Runs all agents on one thread for deterministic simulation. Each duty cycle runs one agent, chosen by a seeded random generator, so that any
 * interleaving can be reproduced.
 */
final class HandDrivenAgents implements Agent {
    private static final int SLOWDOWN_FACTOR = 20;

    private final SplittableRandom random;
    private final int slowAgent;
    private final SimulationHooks hooks;
    private final LocalWrites localWrites;
    private final SequencerTurns turns;
    private final Agent[] agents;

    /** @param settings supplies the seed, and which agents are slow or blocked. */
    HandDrivenAgents(final NodeSettings settings, final LocalWrites localWrites, final SequencerTurns turns, final Agent... agents) {
        this.turns = turns;
        this.localWrites = localWrites;
        random = new SplittableRandom(settings.scheduleSeed());
        slowAgent = settings.slowAgent();
        hooks = settings.hooks();
        this.agents = agents;
    }

    @Override
    public int doWork() throws Exception {
        final int chosen = random.nextInt(agents.length);
        final boolean isDelayed = chosen == slowAgent && random.nextInt(SLOWDOWN_FACTOR) != 0;
        turns.beforeApplying();
        final int work = isDelayed || hooks.isBlocked(chosen) ? 0 : agents[chosen].doWork();
        localWrites.deliverResults();
        return work;
    }

    @Override
    public void onStart() {
        for (final Agent agent : agents) {
            agent.onStart();
        }
    }

    @Override
    public void onClose() {
        localWrites.finishAll();
        for (final Agent agent : agents) {
            agent.onClose();
        }
    }

    @Override
    public String roleName() {
        return "cairn-hand-driven";
    }
}

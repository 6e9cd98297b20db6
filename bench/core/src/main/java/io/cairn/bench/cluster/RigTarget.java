package io.cairn.bench.cluster;

import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.Target;

/** A load target that sends to a cluster's client and runs the members' duty cycle on every poll. Owned by the generator thread. */
public record RigTarget(ClusterRig rig, EmbeddedTarget target) implements Target {
    @Override
    public int submit(final int operation, final int key, final int slot) {
        return target.submit(operation, key, slot);
    }

    @Override
    public int poll(final Completions completions, final int limit) {
        rig.doWork();
        return target.poll(completions, limit);
    }
}

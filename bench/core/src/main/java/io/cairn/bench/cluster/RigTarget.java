package io.cairn.bench.cluster;

import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.Target;

/**
 * A client of a cluster as a target of load, which gives the members their turn whenever it is polled. Owned by the generator's thread.
 */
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

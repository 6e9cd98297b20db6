package io.cairn.engine.sim;

import io.cairn.engine.EngineContext;

import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Engine settings that are randomized from the seed, as in Pebble's metamorphic tests. Every invariant must hold for any of them.
 *
 * @param thresholdDivisor divides the size thresholds of snapshots and cleaning, so that a state of a few kilobytes reaches them.
 * @param values the randomized settings by key, which override the simulator's fixed settings.
 */
record DrawnSettings(int thresholdDivisor, Map<String, String> values) {
    static DrawnSettings draw(final FaultMix mix) {
        final Map<String, String> values = new TreeMap<>();
        if (mix.variant().settings() == 0) {
            return new DrawnSettings(1, values);
        }
        final SplittableRandom random = new SplittableRandom(mix.variant().settings());
        final boolean isLarge = mix.variant().isLargeState() || mix.variant().hasVolume();
        if (random.nextInt(3) > 0) {
            // The first choice for each setting is its production default.
            values.put("snapshot.trigger.entries", "50000000");
            values.put("snapshot.trigger.bytes", pickOne(random, "256m", "256m", "0"));
            values.put("snapshot.trigger.ratio", pickOne(random, "auto", "4", "0.5", "0"));
            values.put("snapshot.trigger.replay", pickOne(random, "4s", "4s", "0"));
            values.put("snapshot.trigger.idle", pickOne(random, "10s", "20ms", "80ms"));
            values.put("snapshot.trigger.interval", pickOne(random, "0", "0", "1s"));
        }
        values.put("snapshot.chain.max", isLarge ? pickOne(random, "64", "8", "8") : pickOne(random, "64", "64", "8", "2", "1"));
        values.put("snapshot.incremental", Boolean.toString(isLarge || random.nextInt(6) > 0));
        values.put("snapshot.retain", pickOne(random, "2", "2", "3"));
        final String fallback = pickOne(random, "", "auto", "true", "");
        if (!fallback.isEmpty()) {
            values.put("snapshot.fallback", fallback);
        }
        values.put("snapshot.rate", pickOne(random, "0", "64m", "8m"));
        values.put("snapshot.verify.structure", pickOne(random, "false", "false", "true"));
        values.put("state.preload", pickOne(random, "false", "false", "true"));
        values.put("verify.on.open", pickOne(random, "false", "false", "false", "true"));
        values.put("scrub.interval", pickOne(random, "0", "0", "0", "1s"));
        values.put("wal.force.method", pickOne(random, "auto", "msync", "fdatasync", "pwrite"));
        values.put("wal.segment.size", pickOne(random, "64k", "64k", "64k", "128k"));
        values.put("wal.segments.ahead", pickOne(random, "1", "1", "2"));
        values.put("durability.interval", pickOne(random, "10ms", "1ms", "100ms"));
        values.put("log.trailing.bytes", pickOne(random, "0", "0", "0", "128k"));
        values.put("cluster.snapshot.increments", pickOne(random, "true", "true", "false"));
        values.put("cluster.snapshot.rate", pickOne(random, "64m", "0", "4m"));
        final String pageSize = pickOne(random, "512", "512", "1k", "4k");
        if (mix.cache().cachePages() == 0 && !isLarge) {
            values.put("state.page.size", pageSize);
            values.put("state.memory.max", "32m");
        }
        if (mix.variant().hasLargeBatches()) {
            values.put("wal.record.max", "15k");
            values.put("ingress.ring.size", "128k");
            values.put("reply.ring.size", "128k");
        }
        if (mix.variant().hasVolume()) {
            // Segments and file headers are not scaled down. Use a small divisor so that the snapshot planner's space margin still exceeds them, as
            // on a real volume.
            values.put("snapshot.chain.max", pickOne(random, "8", "4"));
            values.put("state.memory.max", "16m");
            return new DrawnSettings(random.nextBoolean() ? 32 : 64, values);
        }
        return new DrawnSettings(1 << (11 + random.nextInt(4)), values);
    }

    private static String pickOne(final SplittableRandom random, final String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    /**
     * Returns true if the node is expected to keep a fallback snapshot.
     *
     * @param hasRoom true if the volume never ran short of space. Otherwise only an explicit {@code snapshot.fallback=true} keeps the fallback.
     */
    boolean keepsFallback(final boolean hasRoom) {
        final String fallback = values.get("snapshot.fallback");
        return "auto".equals(fallback) ? hasRoom : Boolean.parseBoolean(fallback);
    }

    /** Applies the simulator's fixed settings to a member's context, and then the randomized ones. */
    EngineContext configure(final EngineContext context, final FaultMix mix, final int id) {
        context
            .profile("small")
            .set("threading.mode", "invoker")
            .set("durability", mix.durability())
            .set("wal.segment.size", "64k")
            .set("wal.record.max", "4k")
            .set("wal.segments.ahead", "1")
            .set("state.page.size", Integer.toString(PageDamage.PAGE_BYTES))
            .set("state.cache.size", mix.cachePagesOf(id) == 0 ? "64m" : Integer.toString(mix.cachePagesOf(id) * PageDamage.PAGE_BYTES))
            .set("state.extent.size", "64k")
            .set("state.memory.max", "4m")
            .set("ingress.ring.size", "64k")
            .set("reply.ring.size", "64k")
            .set("client.inflight.max", "16")
            .set("error.log.size", "16k")
            .set("cluster.election.timeout.min", mix.timeoutMinMs() + "ms")
            .set("cluster.election.timeout.max", mix.timeoutMaxMs() + "ms")
            .set("cluster.heartbeat", mix.timeoutMinMs() / 4 + "ms")
            .set("snapshot.trigger.entries", Integer.toString(mix.snapshotEntries()))
            .set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.ratio", "0")
            .set("snapshot.rate", "0")
            .set("log.tick.interval", "100ms")
            .set("log.trailing.entries", Integer.toString(mix.trailingEntries()));
        values.forEach(context::set);
        if (!values.isEmpty()) {
            // The members differ, and must still forget the same names at the same entry.
            context.set("session.name.retention", 1 + id % 3 + "s");
        }
        if (thresholdDivisor > 1 && mix.isWeak(id) && mix.cachePagesOf(id) == 0) {
            // Preload the state, because the checkers assume that this member reads no pages from its damaged disk while it runs.
            context.set("state.preload", "true");
        }
        return context;
    }
}

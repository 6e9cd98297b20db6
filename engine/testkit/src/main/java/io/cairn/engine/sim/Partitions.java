package io.cairn.engine.sim;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/** Creates and heals network partitions between members. Single-threaded. */
record Partitions(List<SimulatedMember> members, SimulatedNetwork network, FaultMix mix, Coverage coverage, Consumer<String> events) {
    private static final long DURATION_MAX_NS = 600_000_000L;

    /** Replaces the current partition with a new random one, and returns its minimum duration in nanoseconds. */
    long repartition(final SplittableRandom random, final IntSupplier leader) {
        long durationNs = 0;
        network.restoreLinks();
        members.forEach(member -> member.clocks().runAtInitialRate());
        final int count = members.size();
        switch (random.nextInt(8)) {
            case 0 -> events.accept("all links are repaired");
            case 1 -> {
                final int from = random.nextInt(count);
                final int to = random.nextInt(count);
                network.setLinkDown(from, to, from != to);
                coverage.add(Coverage.Event.LINK_CUT_ONE_WAY);
                events.accept("nothing gets from " + from + " to " + to);
            }
            case 2, 3, 4, 5 -> {
                final int id = leader.getAsInt();
                final int ways = random.nextBoolean() ? 3 : 1 + random.nextInt(2);
                // Isolate the leader long enough for a new one to be elected before it notices, so that both have clients.
                durationNs = random.nextLong(DURATION_MAX_NS);
                for (int other = 0; other < count; other++) {
                    network.setLinkDown(id, other, other != id && (ways & 1) != 0);
                    network.setLinkDown(other, id, other != id && (ways & 2) != 0);
                }
                if (mix.isClockDrifting() && random.nextBoolean()) {
                    members.get(id).clocks().runSlowly();
                }
                coverage.add(Coverage.Event.LEADER_CUT_OFF);
                events.accept("member " + id + " is cut off, ways " + ways);
            }
            case 6 -> {
                final long side = random.nextLong(1L << count);
                disconnectGroups(side, -1);
                coverage.add(Coverage.Event.PARTITION);
                events.accept("partition " + Long.toBinaryString(side));
            }
            default -> {
                final long side = random.nextLong(1L << count);
                final int bridge = random.nextInt(count);
                disconnectGroups(side, bridge);
                coverage.add(Coverage.Event.BRIDGE);
                events.accept("partition " + Long.toBinaryString(side) + " but for " + bridge);
            }
        }
        return durationNs;
    }

    /** Cuts one member off from all others, or connects it again. */
    void isolate(final int id, final boolean isCut) {
        network.restoreLinks();
        disconnectGroups(isCut ? 1L << id : 0, -1);
        events.accept("member " + id + (isCut ? " is cut off" : " is connected again"));
    }

    private void disconnectGroups(final long side, final int bridge) {
        for (int from = 0; from < members.size(); from++) {
            for (int to = 0; to < members.size(); to++) {
                if ((side >> from & 1) != (side >> to & 1) && from != bridge && to != bridge) {
                    network.setLinkDown(from, to, true);
                }
            }
        }
    }
}

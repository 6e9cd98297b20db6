package io.cairn.bench.torture;

import java.util.Locale;
import java.util.SplittableRandom;

/**
 * The links that one network fault cuts, of which there is at least one. Members are given by their position in the cluster's list, not by their id.
 *
 * @param one the member that is cut off, unheard or deaf, that sends on the cut link, or that is the bridge.
 * @param other the member that receives on the cut link.
 * @param side a bit mask of the members on one side of a partition in two, or of a bridge.
 */
record Partition(Shape shape, int one, int other, int side) {
    /** The bridge comes last, because it needs three members. */
    enum Shape {
        PARTITION_IN_TWO, MEMBER_CUT_OFF, MEMBER_UNHEARD, MEMBER_DEAF, LINK_CUT_ONE_WAY, BRIDGE;

        String spelling() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /** Draws a partition of two or more members. */
    static Partition draw(final int members, final SplittableRandom random) {
        final Shape[] shapes = Shape.values();
        final Shape shape = shapes[random.nextInt(members > 2 ? shapes.length : shapes.length - 1)];
        final int one = random.nextInt(members);
        final int other = (one + 1 + random.nextInt(members - 1)) % members;
        int side = 1 + random.nextInt((1 << members) - 2);
        final int allButOne = (1 << members) - 1 - (1 << one);
        if (shape == Shape.BRIDGE && (side == 1 << one || side == allButOne)) {
            // A bridge that is alone on its side would separate nobody.
            side ^= 1 << other;
        }
        return new Partition(shape, one, other, side);
    }

    boolean cuts(final int from, final int to) {
        final boolean crosses = (side >> from & 1) != (side >> to & 1);
        return from != to && switch (shape) {
            case PARTITION_IN_TWO -> crosses;
            case MEMBER_CUT_OFF -> from == one || to == one;
            case MEMBER_UNHEARD -> from == one;
            case MEMBER_DEAF -> to == one;
            case LINK_CUT_ONE_WAY -> from == one && to == other;
            case BRIDGE -> crosses && from != one && to != one;
        };
    }

    boolean isOfOneMember() {
        return shape == Shape.MEMBER_CUT_OFF || shape == Shape.MEMBER_UNHEARD || shape == Shape.MEMBER_DEAF;
    }
}

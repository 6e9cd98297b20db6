package io.cairn.engine.pipeline.link;

/**
 * Whether a thread of the application has room on its stack for what the engine does on it. A call that nests without end overflows where it is
 * deepest, and were that in the middle of a change to the log, the state or a ring that all clients share, the node would have to stop. So the thread
 * first goes as deep as it will have to, where an overflow harms nobody.
 *
 * <p>Java does not say how much is left. But a method looks for all the room that it may need when it is entered, and one that holds many variables
 * over a call may need much, even where it hardly ever makes that call. So some such frames go down some ten kilobytes in a tenth of a microsecond.
 */
public final class StackGuard {
    private static final int CYCLE_FRAMES = 44;
    private static final int REQUEST_FRAMES = 8;
    private static final int HELD_EVERY = 64;
    private static final long[] NOTHING = new long[120];

    private StackGuard() {
    }

    /**
     * For a duty cycle.
     *
     * @param call a number that differs from call to call.
     * @return false where another thread had better do it.
     */
    public static boolean isEnough(final long call) {
        try {
            return enter(CYCLE_FRAMES, call) == 0;
        } catch (final StackOverflowError expected) {
            return false;
        }
    }

    /**
     * For a request. Where there is no room the stack overflows here and now, before anything was touched.
     *
     * @param call a number that differs from call to call.
     */
    public static void require(final long call) {
        enter(REQUEST_FRAMES, call);
    }

    /** As {@link #require}, for a thread that also sends the requests and decodes the replies of others. */
    public static void requireForRound(final long call) {
        enter(2 * REQUEST_FRAMES, call);
    }

    private static long enter(final int frames, final long call) {
        if (frames == 0) {
            return 0;
        }
        if (frames != 1 || call % HELD_EVERY != 0) {
            return enter(frames - 1, call);
        }
        final long[] h = NOTHING;
        final long a0 = h[0], a1 = h[1], a2 = h[2], a3 = h[3], a4 = h[4], a5 = h[5], a6 = h[6], a7 = h[7], a8 = h[8], a9 = h[9];
        final long b0 = h[10], b1 = h[11], b2 = h[12], b3 = h[13], b4 = h[14], b5 = h[15], b6 = h[16], b7 = h[17], b8 = h[18], b9 = h[19];
        final long c0 = h[20], c1 = h[21], c2 = h[22], c3 = h[23], c4 = h[24], c5 = h[25], c6 = h[26], c7 = h[27], c8 = h[28], c9 = h[29];
        final long d0 = h[30], d1 = h[31], d2 = h[32], d3 = h[33], d4 = h[34], d5 = h[35], d6 = h[36], d7 = h[37], d8 = h[38], d9 = h[39];
        final long e0 = h[40], e1 = h[41], e2 = h[42], e3 = h[43], e4 = h[44], e5 = h[45], e6 = h[46], e7 = h[47], e8 = h[48], e9 = h[49];
        final long f0 = h[50], f1 = h[51], f2 = h[52], f3 = h[53], f4 = h[54], f5 = h[55], f6 = h[56], f7 = h[57], f8 = h[58], f9 = h[59];
        final long g0 = h[60], g1 = h[61], g2 = h[62], g3 = h[63], g4 = h[64], g5 = h[65], g6 = h[66], g7 = h[67], g8 = h[68], g9 = h[69];
        final long h0 = h[70], h1 = h[71], h2 = h[72], h3 = h[73], h4 = h[74], h5 = h[75], h6 = h[76], h7 = h[77], h8 = h[78], h9 = h[79];
        final long i0 = h[80], i1 = h[81], i2 = h[82], i3 = h[83], i4 = h[84], i5 = h[85], i6 = h[86], i7 = h[87], i8 = h[88], i9 = h[89];
        final long j0 = h[90], j1 = h[91], j2 = h[92], j3 = h[93], j4 = h[94], j5 = h[95], j6 = h[96], j7 = h[97], j8 = h[98], j9 = h[99];
        final long k0 = h[100], k1 = h[101], k2 = h[102], k3 = h[103], k4 = h[104], k5 = h[105], k6 = h[106], k7 = h[107], k8 = h[108], k9 = h[109];
        final long l0 = h[110], l1 = h[111], l2 = h[112], l3 = h[113], l4 = h[114], l5 = h[115], l6 = h[116], l7 = h[117], l8 = h[118], l9 = h[119];
        return enter(frames - 1, call) + (
            a0 ^ a1 ^ a2 ^ a3 ^ a4 ^ a5 ^ a6 ^ a7 ^ a8 ^ a9 ^
            b0 ^ b1 ^ b2 ^ b3 ^ b4 ^ b5 ^ b6 ^ b7 ^ b8 ^ b9 ^
            c0 ^ c1 ^ c2 ^ c3 ^ c4 ^ c5 ^ c6 ^ c7 ^ c8 ^ c9 ^
            d0 ^ d1 ^ d2 ^ d3 ^ d4 ^ d5 ^ d6 ^ d7 ^ d8 ^ d9 ^
            e0 ^ e1 ^ e2 ^ e3 ^ e4 ^ e5 ^ e6 ^ e7 ^ e8 ^ e9 ^
            f0 ^ f1 ^ f2 ^ f3 ^ f4 ^ f5 ^ f6 ^ f7 ^ f8 ^ f9 ^
            g0 ^ g1 ^ g2 ^ g3 ^ g4 ^ g5 ^ g6 ^ g7 ^ g8 ^ g9 ^
            h0 ^ h1 ^ h2 ^ h3 ^ h4 ^ h5 ^ h6 ^ h7 ^ h8 ^ h9 ^
            i0 ^ i1 ^ i2 ^ i3 ^ i4 ^ i5 ^ i6 ^ i7 ^ i8 ^ i9 ^
            j0 ^ j1 ^ j2 ^ j3 ^ j4 ^ j5 ^ j6 ^ j7 ^ j8 ^ j9 ^
            k0 ^ k1 ^ k2 ^ k3 ^ k4 ^ k5 ^ k6 ^ k7 ^ k8 ^ k9 ^
            l0 ^ l1 ^ l2 ^ l3 ^ l4 ^ l5 ^ l6 ^ l7 ^ l8 ^ l9);
    }
}

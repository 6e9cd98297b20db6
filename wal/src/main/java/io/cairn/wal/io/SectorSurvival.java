package io.cairn.wal.io;

import java.util.SplittableRandom;

/**
 * Chooses which unsynced sectors survive a simulated power loss. Independent coin flips almost never produce the states that expose bugs, such as all
 * sectors but one, only the last few, or all of one file and none of another. The distribution is therefore also chosen at random, for the entire
 * disk or for each file.
 */
final class SectorSurvival {
    private static final int MODES = 8;

    private final SplittableRandom random;
    private final boolean perFile;
    private int mode;
    private boolean keeping;

    SectorSurvival(final SplittableRandom random) {
        this.random = random;
        this.perFile = random.nextBoolean();
        draw();
    }

    void nextFile() {
        if (perFile) {
            draw();
        }
    }

    boolean survives() {
        switch (mode) {
            case 0:
                return false;
            case 1:
                return true;
            case 2:
                return random.nextBoolean();
            case 3:
                return random.nextInt(10) == 0;
            case 4:
                return random.nextInt(10) != 0;
            case 5:
                keeping &= random.nextInt(4) != 0;
                return keeping;
            case 6:
                keeping |= random.nextInt(4) == 0;
                return keeping;
            default:
                keeping ^= random.nextInt(3) == 0;
                return keeping;
        }
    }

    private void draw() {
        mode = random.nextInt(MODES);
        keeping = mode == 5 || mode == 7 && random.nextBoolean();
    }
}

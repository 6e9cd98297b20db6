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
    private final boolean isModePerFile;
    private int mode;
    private boolean isKeepingSectors;

    SectorSurvival(final SplittableRandom random) {
        this.random = random;
        this.isModePerFile = random.nextBoolean();
        drawMode();
    }

    void nextFile() {
        if (isModePerFile) {
            drawMode();
        }
    }

    boolean survives() {
        isKeepingSectors = switch (mode) {
            case 0 -> false;
            case 1 -> true;
            case 2 -> random.nextBoolean();
            case 3 -> random.nextInt(10) == 0;
            case 4 -> random.nextInt(10) != 0;
            case 5 -> random.nextInt(4) != 0 && isKeepingSectors;
            case 6 -> random.nextInt(4) == 0 || isKeepingSectors;
            default -> random.nextInt(3) == 0 ^ isKeepingSectors;
        };
        return isKeepingSectors;
    }

    private void drawMode() {
        mode = random.nextInt(MODES);
        isKeepingSectors = mode == 5 || mode == 7 && random.nextBoolean();
    }
}

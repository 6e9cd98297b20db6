package io.cairn.fsm.page;

/**
 * Controls which version of the page format an arena's trees write. Version 2, the default, is a superset of version 1. A cluster member stays at
 * version 1 while its cluster is at feature level 0.
 *
 * @hidden
 */
public final class PageFormat {
    private volatile int version = 2;

    PageFormat() {
    }

    /** Returns the format version needed to read any root that the arena has frozen so far. May be called from any thread. */
    public static int version(final PageArena arena) {
        return arena.editor().format.version;
    }

    /**
     * Restricts an arena to writing version 1, until {@link #upgrade} is called or a key longer than {@link PageDescriptor#keyLengthMax(int)} is
     * inserted. The arena must not contain version 2 pages. Writer thread only.
     */
    public static void restrictToVersion1(final PageArena arena) {
        arena.editor().format.version = 1;
    }

    /** Switches an arena to writing version 2, without converting existing pages. The writer thread calls this between changes. */
    public static void upgrade(final PageArena arena) {
        arena.editor().format.version = 2;
    }
}

package io.cairn.engine.cli.command;

import io.cairn.snapshot.SnapshotCopy;

/** Prints a progress line to the terminal for every 10% of a snapshot or log that is copied, verified or compacted. Not thread-safe. */
public final class CopyProgress implements SnapshotCopy.Progress {
    private static final int STEPS = 10;

    private final Console console;
    private String shownName;
    private long shownStep;

    public CopyProgress(final Console console) {
        this.console = console;
    }

    @Override
    public void onCopied(final String name, final long copiedBytes, final long allBytes) {
        show("copying " + name, copiedBytes, allBytes);
    }

    @Override
    public void onVerified(final String name, final long verifiedBytes, final long allBytes) {
        show("verifying " + name, verifiedBytes, allBytes);
    }

    public void show(final String name, final long doneBytes, final long allBytes) {
        final long step = STEPS * doneBytes / Math.max(1, allBytes);
        if (console.showsProgress() && (step != shownStep || !name.equals(shownName))) {
            shownName = name;
            shownStep = step;
            console.err().println(name + ": " + step * 100 / STEPS + " % of " + allBytes + " bytes");
        }
    }
}

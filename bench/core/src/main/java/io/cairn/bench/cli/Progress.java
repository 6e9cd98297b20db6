package io.cairn.bench.cli;

import java.io.PrintStream;

/** Shows progress on standard error as a single line that is overwritten. Without a terminal, it prints only announcements. */
public final class Progress implements AutoCloseable {
    private final PrintStream out;
    private final boolean isShown;
    private int width;

    public Progress() {
        this(System.err, Terminal.isOnStandardError());
    }

    Progress(final PrintStream out, final boolean isShown) {
        this.out = out;
        this.isShown = isShown;
    }

    /** Replaces the progress line with the given text. */
    public void show(final String text) {
        if (isShown) {
            final int before = width;
            width = text.length();
            out.print("\r" + text + " ".repeat(Math.max(0, before - width)));
            out.flush();
        }
    }

    /** Like {@link #show}, but prints a line if there is no terminal. For steps whose length the user cannot foresee. */
    void announce(final String text) {
        if (isShown) {
            show(text);
        } else {
            out.println(text);
        }
    }

    /** Erases the progress line. */
    public void clear() {
        if (isShown && width > 0) {
            out.print("\r" + " ".repeat(width) + "\r");
            out.flush();
            width = 0;
        }
    }

    @Override
    public void close() {
        clear();
    }
}

package io.cairn.engine.cli.command;

import io.cairn.snapshot.SnapshotCopy;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/** Shows progress on standard error as a single line that is overwritten. Without a terminal, it prints only announcements. Thread-safe. */
public final class Progress implements SnapshotCopy.Progress, AutoCloseable {
    /** A line that wraps cannot be overwritten. */
    private static final int WIDTH_MAX = 79;
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(250);

    private final PrintStream out;
    private final boolean isShown;
    private String line = "";
    private long shownNs;

    /** Shows progress if the standard error of this process is a terminal. */
    public Progress() {
        this(System.err, Terminal.isOnStandardError());
    }

    Progress(final OutputStream out, final boolean isShown) {
        this.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        this.isShown = isShown;
    }

    /** Returns true if the line is empty or old, and on a terminal. A loop asks this before it builds the text for {@link #show}. */
    public synchronized boolean isDue() {
        return isShown && (line.isEmpty() || System.nanoTime() - shownNs >= INTERVAL_NS);
    }

    /** Replaces the progress line with the given text. */
    public synchronized void show(final String text) {
        if (isShown) {
            final int before = line.length();
            line = text.substring(0, Math.min(WIDTH_MAX, text.length()));
            shownNs = System.nanoTime();
            out.print("\r" + line + " ".repeat(Math.max(0, before - line.length())));
        }
    }

    /** Shows which share of some work is done, if the line is due or the work is complete. */
    public void showShare(final String work, final long done, final long all) {
        if (isShown && (done >= all || isDue())) {
            show(100 * done / Math.max(1, all) + " % " + work);
        }
    }

    @Override
    public void onCopied(final String name, final long copiedBytes, final long allBytes) {
        showShare("copied of " + name, copiedBytes, allBytes);
    }

    @Override
    public void onVerified(final String name, final long verifiedBytes, final long allBytes) {
        showShare("verified of " + name, verifiedBytes, allBytes);
    }

    /** Like {@link #show}, but prints a line if there is no terminal. For steps whose length the user cannot foresee. */
    public void announce(final String text) {
        if (isShown) {
            show(text);
        } else {
            out.println(text);
        }
    }

    /** Erases the progress line. */
    public synchronized void clear() {
        if (!line.isEmpty()) {
            out.print("\r" + " ".repeat(line.length()) + "\r");
            line = "";
        }
    }

    /** Wraps a stream that may share the terminal, so that the progress line is erased before each write to it. */
    OutputStream clearingBefore(final OutputStream stream) {
        return new FilterOutputStream(stream) {
            @Override
            public void write(final int value) throws IOException {
                clear();
                stream.write(value);
            }

            @Override
            public void write(final byte[] source, final int offset, final int length) throws IOException {
                clear();
                stream.write(source, offset, length);
            }
        };
    }

    @Override
    public void close() {
        clear();
    }
}

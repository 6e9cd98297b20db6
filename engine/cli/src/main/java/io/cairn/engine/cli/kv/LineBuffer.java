package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Console;

import java.io.ByteArrayOutputStream;

/** Collects lines for standard output. A very long line is printed in parts while it is built, so that it needs no memory. Not thread-safe. */
final class LineBuffer extends ByteArrayOutputStream {
    private static final int PART_BYTES = 1 << 20;

    private final Console console;

    LineBuffer(final Console console) {
        this.console = console;
    }

    @Override
    public void write(final int value) {
        printIfFull();
        if (count < buf.length) {
            // Escaping appends single bytes, for which the superclass takes a lock.
            buf[count++] = (byte)value;
        } else {
            super.write(value);
        }
    }

    @Override
    public void write(final byte[] source, final int offset, final int length) {
        for (int done = 0; done < length; done += PART_BYTES) {
            printIfFull();
            super.write(source, offset + done, Math.min(PART_BYTES, length - done));
        }
    }

    private void printIfFull() {
        if (count >= PART_BYTES) {
            console.printBytes(this);
        }
    }
}

package io.cairn.engine.damage;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

/**
 * A FUSE server for one file, which backs a loop device. It fails the reads of some sectors until one is written, as a disk does. Its standard input
 * is the mounted {@code /dev/fuse}. It needs a process of its own, because a page fault that waits for it could hold up a safepoint.
 */
final class FailingDisk {
    static final int SECTOR_LENGTH = 512;
    /** The fields of the control file: the position of the first bad sector or 0, the number of failed reads, and the bad bytes. */
    static final int BAD_POSITION = 0;
    static final int FAILED_READS = 8;
    static final int BAD_LENGTH = 16;

    // From linux/fuse.h, protocol 7.31.
    private static final int FORGET = 2;
    private static final int GETATTR = 3;
    private static final int OPEN = 14;
    private static final int READ_DATA = 15;
    private static final int WRITE_DATA = 16;
    private static final int INIT = 26;
    private static final int INTERRUPT = 36;
    private static final int BATCH_FORGET = 42;
    private static final int IN_HEADER_LENGTH = 40;
    private static final int OUT_HEADER_LENGTH = 16;
    private static final int WRITE_IN_LENGTH = 40;
    private static final int FOPEN_DIRECT_IO = 1;
    private static final int TRANSFER_MAX = 128 << 10;
    private static final int EIO = 5;
    private static final int ENOSYS = 38;

    private final ByteBuffer request = ByteBuffer.allocateDirect(2 * TRANSFER_MAX).order(ByteOrder.nativeOrder());
    private final ByteBuffer reply = ByteBuffer.allocateDirect(2 * TRANSFER_MAX).order(ByteOrder.nativeOrder());
    private final ByteBuffer control;
    private final FileChannel image;

    private FailingDisk(final Path dir) throws IOException {
        control = mapControl(dir);
        image = FileChannel.open(dir.resolve("image"), READ, WRITE);
    }

    static ByteBuffer mapControl(final Path dir) throws IOException {
        try (FileChannel file = FileChannel.open(dir.resolve("control"), CREATE, READ, WRITE)) {
            return file.map(FileChannel.MapMode.READ_WRITE, 0, 3 * Long.BYTES);
        }
    }

    /** Serves until the file is unmounted, which fails the next read. */
    public static void main(final String[] arguments) throws IOException {
        final FailingDisk disk = new FailingDisk(Path.of(""));
        try (FileChannel in = new FileInputStream(FileDescriptor.in).getChannel();
            FileChannel out = new FileOutputStream(FileDescriptor.in).getChannel()) {
            while (in.read(disk.request.clear()) > 0) {
                disk.answer(out);
            }
        }
    }

    private void answer(final FileChannel out) throws IOException {
        final int opcode = request.getInt(4);
        if (opcode != FORGET && opcode != BATCH_FORGET && opcode != INTERRUPT) {
            reply.clear().position(OUT_HEADER_LENGTH);
            final int errno = execute(opcode);
            out.write(reply.flip().putInt(0, reply.limit()).putInt(4, -errno).putLong(8, request.getLong(8)));
        }
    }

    private int execute(final int opcode) throws IOException {
        switch (opcode) {
            // The version, and max_write.
            case INIT -> body(64).putInt(0, 7).putInt(4, 31).putInt(20, TRANSFER_MAX);
            // The seconds of validity, inode, size, mode and link count.
            case GETATTR -> body(104).putLong(0, 3600).putLong(16, 1).putLong(24, image.size()).putInt(76, 0100600).putInt(80, 1);
            case OPEN -> body(16).putInt(8, FOPEN_DIRECT_IO);
            case READ_DATA, WRITE_DATA -> {
                return transfer(opcode == WRITE_DATA, request.getLong(IN_HEADER_LENGTH + 8), request.getInt(IN_HEADER_LENGTH + 16));
            }
            default -> {
                return ENOSYS;
            }
        }
        return 0;
    }

    private ByteBuffer body(final int length) {
        return reply.put(new byte[length]).slice(OUT_HEADER_LENGTH, length).order(ByteOrder.nativeOrder());
    }

    private int transfer(final boolean isWrite, final long position, final int length) throws IOException {
        final long bad = control.getLong(BAD_POSITION);
        final boolean isBad = bad != 0 && bad + control.getLong(BAD_LENGTH) > position && bad < position + length;
        if (isWrite) {
            body(8).putInt(0, image.write(request.slice(IN_HEADER_LENGTH + WRITE_IN_LENGTH, length), position));
            if (isBad) {
                control.putLong(BAD_POSITION, 0);
            }
        } else if (isBad) {
            control.putLong(FAILED_READS, control.getLong(FAILED_READS) + 1);
            return EIO;
        } else {
            image.read(reply.limit(OUT_HEADER_LENGTH + length), position);
        }
        return 0;
    }
}

package io.cairn.wal.io;

import org.agrona.UnsafeApi;

import java.io.FileDescriptor;
import java.nio.channels.FileChannel;

/**
 * Finds fields of JDK objects that Cairn has created for its own use, the way Agrona finds a buffer's address. No module is opened. Each user has a
 * fallback for a JDK that lacks the field.
 */
final class JdkFields {
    static final long MISSING = -1;

    private JdkFields() {
    }

    /** The number of an open channel's file descriptor, or -1. */
    static int descriptor(final FileChannel channel) {
        final long holder = offset(channel.getClass(), "fd", FileDescriptor.class);
        final long number = offset(FileDescriptor.class, "fd", int.class);
        return holder == MISSING || number == MISSING ? -1 : UnsafeApi.getInt(UnsafeApi.getReference(channel, holder), number);
    }

    /** The offset of an instance field, or {@link #MISSING} unless it exists with that type. */
    static long offset(final Class<?> owner, final String name, final Class<?> type) {
        try {
            return owner.getDeclaredField(name).getType() == type ? UnsafeApi.objectFieldOffset(owner, name) : MISSING;
        } catch (final NoSuchFieldException missing) {
            return MISSING;
        }
    }
}

package io.cairn.wal.io;

import org.agrona.UnsafeApi;

/**
 * Finds fields of JDK objects that Cairn has created for its own use, the way Agrona finds a buffer's address. No module is opened. Each user has a
 * fallback for a JDK that lacks the field.
 */
final class JdkFields {
    static final long MISSING = -1;

    private JdkFields() {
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

package io.cairn.wal.io.system;

import org.agrona.UnsafeApi;

/**
 * Locates private fields of JDK objects that Cairn has created itself, in the way that Agrona finds a buffer's address. No module needs to be opened.
 * Each caller has a fallback for a JDK that lacks the field.
 */
public final class JdkFields {
    public static final long MISSING = -1;

    private JdkFields() {
    }

    /** Returns the offset of an instance field, or {@link #MISSING} if the class has no field of that name and type. */
    public static long offset(final Class<?> owner, final String name, final Class<?> type) {
        try {
            return owner.getDeclaredField(name).getType() == type ? UnsafeApi.objectFieldOffset(owner, name) : MISSING;
        } catch (final NoSuchFieldException missing) {
            return MISSING;
        }
    }
}

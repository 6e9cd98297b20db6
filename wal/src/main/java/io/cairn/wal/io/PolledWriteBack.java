package io.cairn.wal.io;

/**
 * Does nothing.
 *
 * @deprecated the log no longer polls its writes; {@link StorageFile#force} writes them.
 * @hidden
 */
@Deprecated
public final class PolledWriteBack {
    /** Writes nothing and always returns false. */
    public boolean tryWrite(final StorageFile file, final long position, final int length) {
        return false;
    }
}

package io.cairn.wal.io;

/**
 * Does nothing.
 *
 * @deprecated the log no longer polls its writes; {@link StorageFile#force} writes them.
 */
@Deprecated
public final class PolledWriteBack {
    /** @return false: nothing was written ahead of the fsync. */
    public boolean tryWrite(final StorageFile file, final long position, final int length) {
        return false;
    }
}

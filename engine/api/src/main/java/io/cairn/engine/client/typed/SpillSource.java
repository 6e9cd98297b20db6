package io.cairn.engine.client.typed;

import java.nio.file.Path;

/**
 * Implemented by the bulk loaders of Cairn's stores, so that the build of an index can sort where they do. A loader that has got no rows lends its
 * place for a spill file, and the account of that disk, also after it is closed. Called by one thread at a time.
 */
public interface SpillSource {
    Path spillDirectory();

    /** Throws as a full disk does if the bytes do not fit. */
    void reserveSpill(Path file, long bytes);

    void releaseSpill(long bytes);
}

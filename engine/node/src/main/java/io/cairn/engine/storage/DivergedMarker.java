package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * The file {@code diverged} in a data directory. A member writes it before stopping because its state differs from the majority's. The member refuses
 * to start while the file exists, because its newest snapshot may already contain the wrong state.
 *
 * <pre>
 * cairn-diverged 1 entries FIRST to LAST crc=xxxxxxxx
 * </pre>
 */
public final class DivergedMarker {
    private static final String FILE_NAME = "diverged";

    private final Path dir;
    private final CheckedLine line;

    public DivergedMarker(final StorageIo storageIo, final Path dir) {
        this.dir = dir;
        line = new CheckedLine(storageIo, dir, FILE_NAME, "cairn-diverged ");
    }

    /**
     * Durably marks the directory as diverged, if the disk allows, and returns the exception that the member must stop with.
     *
     * @param range describes the entries for which this member's results differ.
     */
    public EngineException create(final String range) {
        final EngineException diverged = refusal(range);
        try {
            line.write(range);
        } catch (final StorageException ex) {
            diverged.addSuppressed(ex);
        }
        return diverged;
    }

    /** @throws EngineException if the directory is marked as diverged. */
    public void check() {
        if (line.exists()) {
            final String range = line.read();
            throw refusal(range == null ? "some entries" : range);
        }
    }

    private EngineException refusal(final String range) {
        return new EngineException(
            "this member has diverged: its state machine gave other results than a majority for " + range + "; examine " + dir +
                " with 'cairn wal replay', make the machine deterministic, and start the member with an empty directory (to use this state " +
                "anyway, delete " + dir.resolve(FILE_NAME) + ")");
    }
}

package io.cairn.engine.node.storage;

import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * A file in a member's data directory which records that the member requires something of its peers: {@code proof} for MACs, {@code tls} for TLS.
 * Older versions ignore these files.
 *
 * <pre>
 * cairn-proof 1 required crc=xxxxxxxx
 * </pre>
 *
 * <p>Crash argument: it is written or deleted before the member sends anything. A crash before that leaves a directory that belongs to no cluster
 * yet, or a start that is repeated with the same setting.
 */
public final class AuthRequiredMarker {
    private static final String REQUIRED = "required";

    private final CheckedLine line;

    AuthRequiredMarker(final StorageIo storageIo, final Path dir, final String name) {
        line = new CheckedLine(storageIo, dir, name, "cairn-" + name + " ");
    }

    /** @return whether the mark is there; a damaged one counts, since only a directory that has one is asked for less by mistake. */
    public boolean isRequired() {
        return line.exists();
    }

    /** Durable on return. */
    public void require() {
        if (!line.exists()) {
            line.write(REQUIRED);
        }
    }

    /** Removes the mark. Durable on return. */
    public void clear() {
        line.delete();
    }
}

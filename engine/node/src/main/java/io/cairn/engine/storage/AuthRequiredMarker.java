package io.cairn.engine.storage;

import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * A marker file in a member's data directory, which records that the member requires its peers to authenticate: {@code proof} for MACs, {@code tls}
 * for TLS, and {@code tls-members} for TLS between members only, which no release after 0.7.0 writes. Older releases ignore these files.
 *
 * <pre>
 * cairn-proof 1 required crc=xxxxxxxx
 * </pre>
 *
 * <p>Crash safety: the file is written or deleted before the member sends any message. After an earlier crash, either the directory belongs to no
 * cluster yet, or the start is repeated with the same setting. A member that finds all its peers authenticated writes {@code proof} while it runs.
 */
public final class AuthRequiredMarker {
    private static final String REQUIRED = "required";

    private final CheckedLine line;

    AuthRequiredMarker(final StorageIo storageIo, final Path dir, final String name) {
        line = new CheckedLine(storageIo, dir, name, "cairn-" + name + " ");
    }

    /** Returns true if the marker file exists. A damaged file counts too, so that corruption never weakens the requirement. */
    public boolean isRequired() {
        return line.exists();
    }

    /** Durably creates the marker file if it does not exist. */
    public void require() {
        if (!line.exists()) {
            line.write(REQUIRED);
        }
    }

    /** Durably deletes the marker file. */
    public void clear() {
        line.delete();
    }
}

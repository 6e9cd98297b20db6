package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The file {@code founding} in a member's data directory. It holds one of these configurations:
 * <ul>
 * <li>Before the cluster is known: the initial member list without a cluster id. This marks the directory as that of an empty member.</li>
 * <li>After a bootstrap: the cluster's first configuration, which all initial members compute alike. It applies until the log has a configuration
 * entry. Its feature level is the highest that all founders advertised and the cluster will use; the configuration itself is at the base
 * level.</li>
 * <li>After the member was added to a cluster, or the cluster was recovered: a configuration without incarnations. Only its cluster id is used, and
 * overrides the ids of earlier clusters in the log.</li>
 * </ul>
 *
 * <pre>
 *  0 magic CAIRNFND | 8 version i32 | 12 length i32 | 16 configuration | crc i32 of all preceding bytes
 * </pre>
 *
 * <p>Crash safety: a temporary file is written, fsynced and renamed, and the directory is fsynced, before the member first votes or campaigns in this
 * configuration. A crash before the rename leaves an empty member, which computes the same configuration again. A member that loses the file gets the
 * configuration from the other members' logs.
 */
public final class BootstrapFile {
    public static final String FILE_NAME = "founding";

    private static final long MAGIC = 0x444E_464E_5249_4143L;
    private static final int VERSION = 1;
    /** The highest plausible format version. A larger value means that the file is damaged rather than newer. */
    private static final int PLAUSIBLE_VERSION_MAX = 1_000;
    private static final int HEADER_LENGTH = 16;
    private static final int LENGTH_MAX = 1 << 16;

    private final SmallFile file;

    public BootstrapFile(final StorageIo storageIo, final Path dir) {
        file = new SmallFile(storageIo, dir, FILE_NAME);
    }

    /**
     * Throws if the file has a newer format version. Must be called before the directory is modified, so that a newer release's file is not treated
     * as damage.
     */
    void refuseNewer() {
        final UnsafeBuffer header = file.read(HEADER_LENGTH);
        if (header != null && header.capacity() == HEADER_LENGTH && header.getLong(0, LITTLE_ENDIAN) == MAGIC) {
            final int version = header.getInt(8, LITTLE_ENDIAN);
            if (version > VERSION && version <= PLAUSIBLE_VERSION_MAX) {
                throw file.newerFormatError(version, VERSION);
            }
        }
    }

    /**
     * Returns the encoded configuration, or null if the file does not exist.
     *
     * @throws EngineException if the file is damaged.
     */
    public byte[] read() {
        final UnsafeBuffer buffer = file.read(LENGTH_MAX);
        if (buffer == null) {
            return null;
        }
        final int length = buffer.capacity() - HEADER_LENGTH - Integer.BYTES;
        if (length < 0 || !SmallFile.isIntact(MAGIC, buffer) || buffer.getInt(8, LITTLE_ENDIAN) != VERSION ||
            buffer.getInt(12, LITTLE_ENDIAN) != length) {
            throw new EngineException(file.path() +
                ": damaged, the initial member list cannot be read: restore it, or delete it and let the cluster add this member again");
        }
        final byte[] configuration = new byte[length];
        buffer.getBytes(HEADER_LENGTH, configuration);
        return configuration;
    }

    /** Atomically replaces the file with an encoded configuration. It is durable when this method returns. */
    public void write(final byte[] configuration) {
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[HEADER_LENGTH + configuration.length + Integer.BYTES]);
        buffer.putInt(8, VERSION, LITTLE_ENDIAN);
        buffer.putInt(12, configuration.length, LITTLE_ENDIAN);
        buffer.putBytes(HEADER_LENGTH, configuration);
        file.writeChecked(MAGIC, buffer);
    }
}

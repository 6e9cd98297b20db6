package io.cairn.bench.peers;

import org.agrona.DirectBuffer;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.DirectBufferProxy;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The LMDB settings that all suites share. With fsync the map is read-only, because syncing a writable map takes longer.
 */
public final class LmdbEnvironment {
    private static final long MAP_BYTES_MIN = 16L << 30;
    /**
     * Ratio of map size to data size. Pages are half full after random inserts, and a descheduled reader pins old versions. The file is sparse, so
     * the surplus uses no disk.
     */
    private static final int MAP_PER_STATE = 16;

    private LmdbEnvironment() {
    }

    /** Returns LMDB's version and settings on one line. */
    public static String configuration() {
        return "LMDB with lmdbjava " + LibraryVersion.fromJarName(
            Env.class) + " (argument checks off, Agrona buffers), MDB_NOTLS, MDB_NORDAHEAD; without "
            + "fsync: MDB_WRITEMAP, MDB_NOSYNC; one transaction for each put or batch, one renewed read transaction per thread";
    }

    /**
     * Opens or creates an environment. Close it only after all of its transactions.
     *
     * @param isSynced true if a commit returns only after an fsync.
     * @param readersMax the maximum number of concurrent read transactions.
     */
    public static Env<DirectBuffer> open(final Path directory, final boolean isSynced, final long stateBytes, final int readersMax) {
        System.setProperty(Env.DISABLE_CHECKS_PROP, "true");
        final List<EnvFlags> flags = new ArrayList<>(List.of(EnvFlags.MDB_NOTLS, EnvFlags.MDB_NORDAHEAD));
        if (!isSynced) {
            flags.addAll(List.of(EnvFlags.MDB_WRITEMAP, EnvFlags.MDB_NOSYNC));
        }
        return Env.create(DirectBufferProxy.PROXY_DB).setMapSize(Math.max(MAP_BYTES_MIN, MAP_PER_STATE * stateBytes)).setMaxReaders(readersMax)
            .open(directory.toFile(), flags.toArray(new EnvFlags[0]));
    }

    /** Opens the unnamed database. A named one would be looked up again in every transaction and add a page write to each commit. */
    public static Dbi<DirectBuffer> database(final Env<DirectBuffer> environment) {
        return environment.openDbi((byte[]) null, DbiFlags.MDB_CREATE);
    }
}

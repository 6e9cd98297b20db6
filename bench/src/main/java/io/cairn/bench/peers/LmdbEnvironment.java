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
    /** Pages are half full after random inserts, and old versions stay while a descheduled reader holds them. The file is sparse. */
    private static final int MAP_PER_STATE = 16;

    private LmdbEnvironment() {
    }

    /** Version and settings, on one line. */
    public static String configuration() {
        return "LMDB with lmdbjava " + LibraryVersion.of(Env.class) + " (argument checks off, Agrona buffers), MDB_NOTLS, MDB_NORDAHEAD; without "
            + "fsync: MDB_WRITEMAP, MDB_NOSYNC; one transaction for each put or batch, one renewed read transaction per thread";
    }

    /**
     * Opens or creates an environment.
     *
     * @param isSynced   whether a commit returns only after an fsync.
     * @param readersMax read transactions that are open at once.
     * @return to be closed after all transactions.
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

    /** The unnamed database: a named one is looked up again in every transaction and costs each commit another page. */
    public static Dbi<DirectBuffer> database(final Env<DirectBuffer> environment) {
        return environment.openDbi((byte[]) null, DbiFlags.MDB_CREATE);
    }
}

package io.cairn.bench.peers.store;

import io.cairn.bench.workload.SharedStore;

/** Another product's embedded store. Its clients can also read without allocating, to be compared with Cairn's allocation-free client. */
public interface PeerStore extends SharedStore {
    /** Returned by a read that finds nothing. */
    long ABSENT = -1;

    @Override
    PeerClient newClient();

    /** A client for values of at least eight bytes. */
    interface PeerClient extends Client {
        /** Returns the first eight bytes of the key's value as a little-endian long, or {@link #ABSENT} unless it has the given length. */
        long firstLong(byte[] key, int valueBytes) throws Exception;

        /**
         * Reads up to {@code rowsMax} entries in key order, starting at {@code from}. Their keys are as long as that.
         *
         * @return a sum over the entries, which prevents dead-code elimination, or {@link #ABSENT} if there were none.
         */
        long sum(byte[] from, int rowsMax, int valueBytes) throws Exception;

        /** Pins the current state. {@link #firstLong} and {@link #sum} read it until the client is closed. */
        void pin();
    }
}

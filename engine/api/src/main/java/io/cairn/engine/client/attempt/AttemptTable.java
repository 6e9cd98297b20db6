package io.cairn.engine.client.attempt;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** What indexes and maps need of a table within one attempt of a transaction, beyond its public interface. Owned by the body's thread. */
public interface AttemptTable {
    /**
     * Reads the first stored rows of a range with one query. Only the key {@code from} becomes a read of the transaction.
     *
     * @return null if the range has more rows than {@code rowsMax}, or than a reply holds.
     */
    List<Map.Entry<byte[], byte[]>> peek(byte[] from, byte[] to, int rowsMax);

    /** Reads some leading keys together, so few that their values are of bounded size. Returns their number, which is at least 1. */
    int readAhead(List<byte[]> keys);

    /** Adds the condition that a key is absent, without reading it. */
    void assumeAbsent(byte[] key);

    /** Frees what the attempt has read in all tables. It can then no longer write, and stands only if all its reads see one version. */
    void forgetReads();

    /** Returns true if the reads have seen several versions, and cannot be validated. Whatever the body returns or throws, it then runs again. */
    boolean mustRepeat();

    /** Runs a task that only reads. Unless it throws or its result is kept, what it was the first to read, in any table, is no condition. */
    <T> T readTentatively(Supplier<T> task, Predicate<T> isKept);

    void addCheck(CommitCheck check);

    /** Called when a check has come to cover another result, before the application gets that. An open transaction may throw a conflict. */
    void onCheckExtended();

    /** Returns true if a conflict runs the body again, instead of reaching the application. */
    boolean isRetried();

    /** Returns the number of keys that the attempt has set or deleted in all tables. */
    int totalWriteCount();

    /** Returns how often the attempt has set or deleted a key or a range of this table. Writing a key again counts again. */
    long writeCallCount();

    /** Returns a test for the keys that the attempt has set or deleted in this table until now. Later writes do not change it. */
    Predicate<byte[]> writtenSoFar();

    /** Records that the last write of a key in this table has its index entries. */
    void onIndexed(byte[] key);

    /** Returns true if the last write of some key is a put without {@link #onIndexed}. */
    boolean hasUnindexedPuts();

    /**
     * Returns the keys of those puts by their positions in an order. The caller must not modify the map, which is valid until the next write.
     *
     * @param order names the order, which the attempt keeps, so that each put passes through the function once.
     * @param version if it differs from that of the last call, all positions are computed again.
     * @param positionOf gives each key a position of its own, or null to leave it out.
     */
    NavigableMap<byte[], byte[]> unindexedPuts(Object order, Object version, UnaryOperator<byte[]> positionOf);

    /** Returns the object that this table keeps for an owner until the attempt ends. The first call creates it. */
    <T> T attachment(Object owner, Class<T> type, Supplier<T> factory);

    /** Runs a task after the body has returned, as a part of it. */
    void beforeCommit(Runnable task);

    /** Returns true if this attempt checks for duplicates at its end. If not, a duplicate that escapes the body causes an attempt that does. */
    boolean defersDuplicates();

    /** Runs a task as if no transaction were running on this thread. */
    <T> T detached(Supplier<T> task);

    /** Lets other transactions have the keys for which this one has queued, so that a detached one does not wait for it. */
    void yieldKeys();
}

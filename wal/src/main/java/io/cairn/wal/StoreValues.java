package io.cairn.wal;

import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What a {@link LogStore} keeps beside its entries: the exact first index, and the named values. Each is one record of a {@link StableFile}, which is
 * overwritten in place, so a full disk does not stop it. Thread-safe.
 *
 * <pre>
 *   record 0:        24 version i32 | 28 resetting i32 | 32 firstIndex
 *   records 1 to 32: 24 nameLength i32 (0: unused) | 28 valueLength i32 | 32 name, up to 64 bytes | 96 value, up to 400 bytes
 * </pre>
 *
 * <p>Crash argument. The file is created under another name, fsynced and renamed, and the directory is fsynced. Only then does the log's hard state
 * get term 1, and only then is the store used. So a missing file is created again if the term is 0, and is lost otherwise.
 */
final class StoreValues implements AutoCloseable {
    static final String FILE_NAME = "values";
    static final int RECORD_COUNT = 1 + LogStore.VALUE_COUNT_MAX;

    private static final String TEMPORARY_NAME = "values.tmp";
    private static final int VERSION = 1;
    private static final int VERSION_OFFSET = StableFile.FIELDS_OFFSET;
    private static final int RESETTING_OFFSET = 28;
    private static final int FIRST_INDEX_OFFSET = 32;
    private static final int NAME_LENGTH_OFFSET = StableFile.FIELDS_OFFSET;
    private static final int VALUE_LENGTH_OFFSET = 28;
    private static final int NAME_OFFSET = 32;
    private static final int VALUE_OFFSET = NAME_OFFSET + LogStore.NAME_BYTES_MAX;

    private record Value(int record, byte[] bytes) {
    }

    private final StableFile file;
    private final UnsafeBuffer[] records = newRecords();
    /** The durable values. Changed under the monitor, after the fsync. */
    private final Map<String, Value> values = new ConcurrentHashMap<>();

    /** Opens the file in the directory of an open log, or creates it. A failed write closes that log for writing. */
    StoreValues(final StorageIo storageIo, final Path dir, final WriteAheadLog log) {
        final Path path = dir.resolve(FILE_NAME);
        if (log.stableStore().term() == 0) {
            create(storageIo, dir);
            log.stableStore().store(1, StableStore.NO_VOTE);
        } else if (!storageIo.exists(path)) {
            throw new WalException(
                WalException.Kind.LOST, path + ": the file with the first index and the named values is missing", "restore the file from a copy");
        }
        file = StableFile.open(storageIo, path, RECORD_COUNT, log.health());
        boolean isLoaded = false;
        try {
            load();
            isLoaded = true;
        } finally {
            if (!isLoaded) {
                file.close();
            }
        }
    }

    private static UnsafeBuffer[] newRecords() {
        final UnsafeBuffer[] created = new UnsafeBuffer[RECORD_COUNT];
        Arrays.setAll(created, record -> new UnsafeBuffer(new byte[StableFile.COPY_LENGTH]));
        return created;
    }

    private void create(final StorageIo storageIo, final Path dir) {
        final Path temporary = dir.resolve(TEMPORARY_NAME);
        if (storageIo.exists(temporary)) {
            storageIo.delete(temporary);
        }
        if (!storageIo.exists(dir.resolve(FILE_NAME))) {
            records[0].putInt(VERSION_OFFSET, VERSION);
            records[0].putLong(FIRST_INDEX_OFFSET, 1);
            StableFile.create(storageIo, temporary, records);
            storageIo.rename(temporary, dir.resolve(FILE_NAME));
        }
        storageIo.forceDirectory(dir);
    }

    private void load() {
        file.loadAll(records);
        checkFirstRecord(file, records[0]);
        for (int record = 1; record < RECORD_COUNT; record++) {
            final int nameLength = records[record].getInt(NAME_LENGTH_OFFSET);
            final int length = records[record].getInt(VALUE_LENGTH_OFFSET);
            checkPossible(file, record, (nameLength | length) >= 0 && nameLength <= LogStore.NAME_BYTES_MAX && length <= LogStore.VALUE_BYTES_MAX);
            if (nameLength > 0) {
                final byte[] bytes = new byte[length];
                records[record].getBytes(VALUE_OFFSET, bytes);
                values.put(records[record].getStringWithoutLengthUtf8(NAME_OFFSET, nameLength), new Value(record, bytes));
            }
        }
    }

    /** Returns the index up to which recovery needs no entry: all of them during a reset, and none if the file is missing. Changes no file. */
    static long lastDeletedIndex(final StorageIo storageIo, final Path dir) {
        final Path path = dir.resolve(FILE_NAME);
        if (!storageIo.exists(path)) {
            return 0;
        }
        final UnsafeBuffer[] first = {new UnsafeBuffer(new byte[StableFile.COPY_LENGTH])};
        try (StableFile file = StableFile.open(storageIo, path, RECORD_COUNT, null)) {
            file.loadAll(first);
            checkFirstRecord(file, first[0]);
        }
        return first[0].getInt(RESETTING_OFFSET) != 0 ? LogPositions.INDEX_MAX : first[0].getLong(FIRST_INDEX_OFFSET) - 1;
    }

    private static void checkFirstRecord(final StableFile file, final UnsafeBuffer record) {
        final int version = record.getInt(VERSION_OFFSET);
        if (version > VERSION) {
            throw new WalException(
                WalException.Kind.NEWER_VERSION,
                file.path() + ": the file has format version " + version + ", this program knows " + VERSION + "; use a newer program");
        }
        final long firstIndex = record.getLong(FIRST_INDEX_OFFSET);
        checkPossible(file, 0, firstIndex >= 1 && firstIndex <= LogPositions.INDEX_MASK);
    }

    private static void checkPossible(final StableFile file, final int record, final boolean isPossible) {
        if (!isPossible) {
            throw new WalException(
                WalException.Kind.CORRUPT,
                file.path() + ": record " + record + " has a good checksum and an index or length that no store has",
                "restore the file from a copy");
        }
    }

    synchronized long firstIndex() {
        return records[0].getLong(FIRST_INDEX_OFFSET);
    }

    /** Returns true if a reset to {@link #firstIndex()} has begun and may not have ended. */
    synchronized boolean isResetting() {
        return records[0].getInt(RESETTING_OFFSET) != 0;
    }

    synchronized void storeFirstIndex(final long index, final boolean isResetting) {
        records[0].putLong(FIRST_INDEX_OFFSET, index);
        records[0].putInt(RESETTING_OFFSET, isResetting ? 1 : 0);
        file.store(0, records[0]);
    }

    byte[] get(final String name) {
        encode(name);
        final Value value = values.get(name);
        return value == null ? null : value.bytes().clone();
    }

    Set<String> names() {
        return Set.copyOf(values.keySet());
    }

    synchronized void put(final String name, final byte[] value) {
        final byte[] encoded = encode(name);
        if (value == null || value.length > LogStore.VALUE_BYTES_MAX) {
            throw misuse("the value '" + name + "' " + (value == null ? "is null" : "has " + value.length + " bytes") + "; pass at most " +
                LogStore.VALUE_BYTES_MAX + " bytes");
        }
        final Value old = values.get(name);
        final Value fresh = new Value(old == null ? unusedRecord(name) : old.record(), value.clone());
        store(fresh.record(), encoded, fresh.bytes());
        values.put(name, fresh);
    }

    synchronized void remove(final String name) {
        encode(name);
        final Value old = values.get(name);
        if (old != null) {
            store(old.record(), new byte[0], new byte[0]);
            values.remove(name);
        }
    }

    private void store(final int record, final byte[] name, final byte[] value) {
        final UnsafeBuffer buffer = records[record];
        buffer.setMemory(0, buffer.capacity(), (byte)0);
        buffer.putInt(NAME_LENGTH_OFFSET, name.length);
        buffer.putInt(VALUE_LENGTH_OFFSET, value.length);
        buffer.putBytes(NAME_OFFSET, name);
        buffer.putBytes(VALUE_OFFSET, value);
        file.store(record, buffer);
    }

    private int unusedRecord(final String name) {
        for (int record = 1; record < RECORD_COUNT; record++) {
            if (records[record].getInt(NAME_LENGTH_OFFSET) == 0) {
                return record;
            }
        }
        throw misuse("the value '" + name + "' cannot be added, because the store has " + LogStore.VALUE_COUNT_MAX + " values; remove one");
    }

    /** A name with half a surrogate pair is refused, because it would be another name after a restart. */
    private byte[] encode(final String name) {
        final byte[] bytes = name == null ? new byte[0] : name.getBytes(StandardCharsets.UTF_8);
        if (bytes.length == 0 || bytes.length > LogStore.NAME_BYTES_MAX || !name.equals(new String(bytes, StandardCharsets.UTF_8))) {
            throw misuse("'" + name + "' cannot name a value; pass 1 to " + LogStore.NAME_BYTES_MAX + " bytes of UTF-8");
        }
        return bytes;
    }

    private WalException misuse(final String problem) {
        return new WalException(WalException.Kind.USAGE, file.path().getParent() + ": " + problem);
    }

    /** Waits for a write in progress. */
    @Override
    public synchronized void close() {
        file.close();
    }
}

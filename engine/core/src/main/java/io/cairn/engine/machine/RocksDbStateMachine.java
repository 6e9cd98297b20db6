package io.cairn.engine.machine;

import io.cairn.engine.storage.MachineDirectory;
import io.cairn.engine.versions.StreamVersions;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.GetDecoder;
import io.cairn.fsm.codec.PutDecoder;
import io.cairn.fsm.codec.ScanDecoder;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.command.StoredValue;
import org.agrona.DirectBuffer;
import org.rocksdb.RocksDBException;

import java.nio.file.Path;

/**
 * A key-value state machine that stores its state in an embedded RocksDB. It supports put, delete, get and scan on the default table, with the
 * encoding of the built-in machine but without time to live. Needs {@code org.rocksdb:rocksdbjni} on the class path.
 *
 * <p>RocksDB's own write-ahead log is disabled, and the live database is discarded on restart. Its flushed data may be ahead of Cairn's log, and
 * skipping those entries would leave their replies missing from the session table. So each start opens the snapshot's checkpoint through hard links,
 * and applies every later entry exactly once. The checkpoint records its index, and an entry at or below that index is rejected.
 *
 * <p>A snapshot is a RocksDB checkpoint: a memtable flush, followed by hard links to the immutable files. Only the flush delays the Applier, and
 * {@link RocksDbStore#WRITE_BUFFER_BYTES} bounds it regardless of the size of the state. The files are copied instead if the snapshots are on
 * another file system, or while {@code snapshot.fallback} keeps a snapshot that must share none.
 *
 * <p>The disk budget reserves room for RocksDB's compactions. On a full volume puts get {@code NO_SPACE}, and deletes free space.
 *
 * <p>The Applier owns this object, except that the admitting thread calls {@link #validate}, and streams read RocksDB's snapshots on other threads.
 * A database failure throws {@link RocksDbException}, which stops the node.
 */
public final class RocksDbStateMachine implements StateMachine, MachineDirectory.Owner, StreamVersions {
    /** The name to pass to {@code EngineContext.stateMachine}. */
    public static final String NAME = "rocksdb";
    /** The status of an unsupported command, or of a put with a time to live. Such a command is rejected before it is logged. */
    public static final int UNSUPPORTED = ApplyStatus.USER_ERROR_FIRST;

    private final RocksDbStore store;
    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    private final CommandReader admissionReader = new CommandReader(Limits.KEY_BYTES_MAX);
    private byte[] keyBytes = new byte[Limits.BASE_KEY_BYTES_MAX];
    private byte[] valueBytes = new byte[4096];
    private StateMachineContext context;
    private long appliedIndex;

    /**
     * Creates a machine with a dedicated directory. {@link #open} refuses a directory that holds other files, such as an existing database. Put it on
     * the same file system as the snapshots, so that checkpoints are linked instead of copied.
     *
     * @param dir the directory for the database; created if missing.
     */
    public RocksDbStateMachine(final Path dir) {
        store = new RocksDbStore(dir);
    }

    @Override
    public void open(final StateMachineContext machineContext) {
        if (context != null) {
            throw new IllegalStateException("a machine is opened once");
        }
        store.checkDirectory();
        context = machineContext;
    }

    @Override
    public void restore(final SnapshotSource source) {
        appliedIndex = store.restore(source);
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        advanceAppliedIndex(entry);
        final int templateId = reader.read(entry.buffer(), entry.offset(), entry.length(), Limits.VALUE_BYTES_CAP);
        try {
            if (templateId == PutDecoder.TEMPLATE_ID && isSupported(reader)) {
                final Bytes value = reader.value();
                valueBytes = ensureCapacity(valueBytes, value.length());
                value.buffer().getBytes(value.offset(), valueBytes, 0, value.length());
                final int keyLength = copyKey(reader.key());
                store.put(keyBytes, keyLength, valueBytes, value.length());
            } else if (templateId == DeleteDecoder.TEMPLATE_ID && isSupported(reader)) {
                final int keyLength = copyKey(reader.key());
                final byte[] value = store.get(keyBytes, keyLength);
                if (value == null) {
                    reply.only(ApplyStatus.NOT_FOUND);
                } else {
                    store.delete(keyBytes, keyLength, value.length);
                }
            } else {
                reply.only(ApplyStatus.BAD_COMMAND);
            }
        } catch (final RocksDBException ex) {
            throw new RocksDbException("entry " + entry.index() + " cannot be applied", store.dir(), ex);
        }
    }

    private static boolean isSupported(final CommandReader command) {
        return command.tableId() == 0 && command.number() == 0;
    }

    @Override
    public void tick(final LogEntry entry) {
        advanceAppliedIndex(entry);
    }

    private void advanceAppliedIndex(final LogEntry entry) {
        if (entry.index() <= appliedIndex) {
            throw new IllegalStateException("entry " + entry.index() + " is in the state already, which is as of entry " + appliedIndex);
        }
        appliedIndex = entry.index();
    }

    /** Returns the index of the last applied entry. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** May replace {@link #keyBytes}, so read that field afterwards. */
    private int copyKey(final Bytes source) {
        keyBytes = ensureCapacity(keyBytes, source.length());
        source.buffer().getBytes(source.offset(), keyBytes, 0, source.length());
        return source.length();
    }

    private static byte[] ensureCapacity(final byte[] array, final int length) {
        return length <= array.length ? array : new byte[Integer.highestOneBit(length) * 2];
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        final int templateId = reader.read(request, offset, length, Limits.VALUE_BYTES_CAP);
        if (templateId != GetDecoder.TEMPLATE_ID && templateId != ScanDecoder.TEMPLATE_ID) {
            reply.only(templateId < 0 ? templateId : UNSUPPORTED);
        } else if (reader.tableId() != 0) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
        } else if (templateId == GetDecoder.TEMPLATE_ID) {
            get(reply);
        } else {
            scan(reader.range(), reply);
        }
    }

    private void get(final Reply reply) {
        final int keyLength = copyKey(reader.key());
        final byte[] value;
        try {
            value = store.get(keyBytes, keyLength);
        } catch (final RocksDBException ex) {
            throw new RocksDbException("a key cannot be read", store.dir(), ex);
        }
        if (value == null) {
            reply.only(ApplyStatus.NOT_FOUND);
        } else if (StoredValue.PLAIN_HEADER + value.length > reply.capacity()) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
        } else {
            reply.buffer().putByte(reply.offset(), StoredValue.PLAIN);
            reply.buffer().putBytes(reply.offset() + StoredValue.PLAIN_HEADER, value);
            reply.length(StoredValue.PLAIN_HEADER + value.length);
        }
    }

    private void scan(final ScanRange range, final Reply reply) {
        try {
            RocksDbRange.scan(store.iterator(), range, true, reply);
        } catch (final RocksDBException ex) {
            throw new RocksDbException("keys cannot be read", store.dir(), ex);
        }
    }

    /** @hidden */
    @Override
    public Version pinForStream(final long index) {
        return store.versions().pin(index);
    }

    @Override
    public MachineSnapshot snapshot() {
        return store.checkpoint(appliedIndex);
    }

    /** @hidden */
    @Override
    public MachineDirectory machineDirectory() {
        return store.space();
    }

    /** This machine uses none of Cairn's pages. Only the sign matters, which tells a full volume whether the command adds data. */
    @Override
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return admissionReader.read(command, offset, length, context.valueBytesMax()) == DeleteDecoder.TEMPLATE_ID ? -1 : 1;
    }

    @Override
    public int featureLevel(final DirectBuffer command, final int offset, final int length) {
        final boolean isRead = admissionReader.read(command, offset, length, context.valueBytesMax()) >= 0;
        return isRead && admissionReader.key().length() > Limits.BASE_KEY_BYTES_MAX ? 1 : 0;
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        final int templateId = admissionReader.read(command, offset, length, context.valueBytesMax());
        if (templateId < 0) {
            return templateId;
        }
        if (templateId != PutDecoder.TEMPLATE_ID && templateId != DeleteDecoder.TEMPLATE_ID) {
            return UNSUPPORTED;
        }
        if (templateId == PutDecoder.TEMPLATE_ID && admissionReader.number() != 0) {
            return UNSUPPORTED;
        }
        return admissionReader.tableId() == 0 ? ApplyStatus.OK : ApplyStatus.UNKNOWN_TABLE;
    }

    @Override
    public void close() {
        store.close();
    }
}

package io.cairn.engine.machine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.versions.RevocableVersion.Reason;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.Reply;
import io.cairn.fsm.codec.ScanDecoder;
import io.cairn.fsm.codec.ScanKeysDecoder;
import io.cairn.fsm.command.CommandReader;
import org.agrona.concurrent.UnsafeBuffer;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The states that streams read, each a snapshot of RocksDB. An entry makes at most one write, so any snapshot is the state between two entries.
 *
 * <p>Thread-safe. No thread uses a closed database: a snapshot is taken under this object's monitor, and read and released under its own, and
 * {@link #onClosing} takes them all, in that order. Writes take neither.
 */
final class RocksDbVersions {
    private static final int REPLY_BYTES_FIRST = 4 << 10;
    private static final int REPLY_BYTES_USUAL = 256 << 10;

    private final Path dir;
    private final Set<Pinned> pinned = ConcurrentHashMap.newKeySet();
    /** Null unless it is open. */
    private RocksDB database;

    RocksDbVersions(final Path dir) {
        this.dir = dir;
    }

    synchronized void onOpened(final RocksDB opened) {
        database = opened;
    }

    synchronized void onClosing() {
        pinned.forEach(version -> version.end(Reason.REPLACED));
        database = null;
    }

    synchronized Version pin(final long index) {
        if (database == null) {
            throw new EngineException("the database in " + dir + " is closed");
        }
        final Pinned version = new Pinned(database, index);
        pinned.add(version);
        return version;
    }

    boolean isEmpty() {
        return pinned.isEmpty();
    }

    /** Takes away the versions that writes have passed, so that a compaction can drop their old rows. */
    void takeBefore(final long sequenceNumber) {
        pinned.stream().filter(version -> version.sequenceNumber < sequenceNumber).forEach(version -> version.end(Reason.NO_ROOM));
    }

    private final class Pinned implements Version {
        private final RocksDB source;
        private final Snapshot snapshot;
        private final long sequenceNumber;
        private final long index;
        /** Grows with each query, so that a reader who stops early allocates little. */
        private int replyBytes = REPLY_BYTES_FIRST;
        /** Null while the snapshot is held. */
        private Reason endReason;

        Pinned(final RocksDB source, final long index) {
            this.source = source;
            this.index = index;
            snapshot = source.getSnapshot();
            sequenceNumber = snapshot.getSequenceNumber();
        }

        @Override
        public long index() {
            return index;
        }

        @Override
        public synchronized Answer query(final byte[] query) {
            if (endReason != null) {
                throw new KeyValueException(ReplyStatus.UNAVAILABLE, endReason.text);
            }
            final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
            final int templateId = reader.read(new UnsafeBuffer(query), 0, query.length, Limits.VALUE_BYTES_CAP);
            if (templateId != ScanDecoder.TEMPLATE_ID && templateId != ScanKeysDecoder.TEMPLATE_ID) {
                return new Answer(templateId < 0 ? templateId : RocksDbStateMachine.UNSUPPORTED, new UnsafeBuffer(0, 0));
            }
            if (reader.tableId() != 0) {
                return new Answer(ApplyStatus.UNKNOWN_TABLE, new UnsafeBuffer(0, 0));
            }
            try (ReadOptions options = new ReadOptions().setSnapshot(snapshot)) {
                return scan(reader, templateId == ScanDecoder.TEMPLATE_ID, options);
            } catch (final RocksDBException ex) {
                throw new EngineException("keys cannot be read in " + dir + ": " + ex.getMessage());
            }
        }

        private Answer scan(final CommandReader reader, final boolean withValues, final ReadOptions options) throws RocksDBException {
            final Reply reply = new Reply();
            for (int length = replyBytes; ; length = (int)Math.min(4L * length, ViewVersion.LENGTH_MAX)) {
                final UnsafeBuffer buffer = new UnsafeBuffer(new byte[length]);
                RocksDbRange.scan(source.newIterator(options), reader.range(), withValues, reply.wrap(buffer, 0, length));
                if (reply.status() != ApplyStatus.REPLY_TOO_LONG || length == ViewVersion.LENGTH_MAX) {
                    replyBytes = (int)Math.min(4L * length, REPLY_BYTES_USUAL);
                    return new Answer(reply.status(), new UnsafeBuffer(buffer, reply.offset(), reply.length()));
                }
            }
        }

        synchronized void end(final Reason reason) {
            if (endReason == null) {
                endReason = reason;
                source.releaseSnapshot(snapshot);
                pinned.remove(this);
            }
        }

        @Override
        public void close() {
            end(Reason.CLOSED);
        }
    }
}

package io.cairn.engine.cluster.transfer;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.ChangedRanges;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.ReadTables;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.ValueView;
import io.cairn.snapshot.RateLimit;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.layout.Crc32c;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Writes an incremental snapshot in bounded steps: the changes in a pinned state since a base epoch. It then computes the state's digest, which lets
 * the receiver verify its result. Owned by the Snapshotter's thread.
 */
public final class IncrementWriter implements AutoCloseable {
    /** Describes the state to write and the base that the changes are relative to. */
    public static final class Request {
        /** The tables of the pinned state. */
        public Tables tables;
        /** The pin that keeps the frozen state readable. The writer releases it. */
        public Pin pin;
        /** Only leaf pages modified after this epoch are written. */
        public long baseEpoch;
        /** The last log index that the state included when the base epoch was frozen. */
        public long baseIndex;
        /** The last log index that the pinned state includes. */
        public long index;
        /** The term of the last entry that the pinned state includes. */
        public long term;
        /** The timestamp of the last entry that the pinned state includes. */
        public long timestampMs;
        /** The chain checksum of the last entry that the pinned state includes. */
        public int walChain;
        /** The encoded cluster configuration as of the pinned state. */
        public byte[] configuration;
        public String machineName;
        /** The size limit in bytes. If the changes exceed it, the writer gives up and a full snapshot is sent instead. */
        public long lengthMax;

        /** Creates an empty request for the caller to fill in. */
        public Request() {
        }
    }

    private static final int BUFFER_LENGTH = 256 << 10;
    private static final int SLICE_BYTES = 64 << 10;
    /** For rate limiting, this many digested bytes count as one written byte, because hashing is cheaper than writing and sending. */
    private static final int DIGEST_SHARE = 4;

    private final IncrementFiles files;
    private final Request request;
    private final RateLimit rate;
    private final StorageFile file;
    private final ReadTables view;
    private final ChangedRanges ranges;
    private final ValueView value = new ValueView();
    private final UnsafeBuffer low = new UnsafeBuffer(new byte[BTree.KEY_LENGTH_MAX]);
    private final UnsafeBuffer high = new UnsafeBuffer(new byte[BTree.KEY_LENGTH_MAX]);
    private final UnsafeBuffer buffer = new UnsafeBuffer(BufferUtil.allocateDirectAligned(BUFFER_LENGTH, 64));
    private final List<IncrementHeader.Table> tables = new ArrayList<>();
    private int turn;
    private boolean isTableBegun;
    private int buffered;
    private long written;
    private int crc;
    private StateDigest digest;
    private IncrementHeader header;
    private boolean isTooLong;
    private boolean isHandedOut;

    /** @param bytesPerSecond the write rate limit, or 0 for none. */
    public IncrementWriter(final IncrementFiles files, final Request request, final long bytesPerSecond) {
        this.files = files;
        this.request = request;
        rate = new RateLimit(bytesPerSecond);
        view = request.tables.view(request.pin);
        view.forEach((id, name, size) -> tables.add(new IncrementHeader.Table(id, size, name)));
        ranges = new ChangedRanges(request.tables);
        file = files.create();
    }

    /**
     * Writes or digests the next slice of the state.
     *
     * @return the amount of work done; 0 while rate-limited or when finished.
     * @throws io.cairn.wal.io.StorageException if the file cannot be written; the caller must then close this writer.
     */
    public int doWork(final long nowNs) {
        if (isOver() || !rate.allows(nowNs)) {
            return 0;
        }
        if (digest == null) {
            final long before = written + buffered;
            writeSlice(before + SLICE_BYTES);
            rate.spent(written + buffered - before, nowNs);
        } else {
            rate.spent(digest.doWork(SLICE_BYTES) / DIGEST_SHARE, nowNs);
            if (digest.isDone()) {
                complete();
            }
        }
        return 1;
    }

    private void writeSlice(final long until) {
        while (written + buffered < until) {
            if (!isTableBegun) {
                if (turn == tables.size()) {
                    flush();
                    digest = StateDigest.begin(view);
                    return;
                }
                ranges.start(request.pin, tables.get(turn).id(), request.baseEpoch);
                isTableBegun = true;
            }
            if (ranges.next()) {
                writeRange(tables.get(turn).id());
            } else {
                isTableBegun = false;
                turn++;
            }
            if (written + buffered > request.lengthMax) {
                isTooLong = true;
                request.pin.release();
                return;
            }
        }
    }

    private void writeRange(final int tableId) {
        final int lowLength = ranges.low(low, 0);
        final int highLength = ranges.high(high, 0);
        reserve(IncrementRecord.RANGE_LENGTH + lowLength + Math.max(0, highLength));
        buffer.putInt(buffered, tableId, LITTLE_ENDIAN);
        buffer.putInt(buffered + 4, ranges.count(), LITTLE_ENDIAN);
        buffer.putShort(buffered + 8, (short)lowLength, LITTLE_ENDIAN);
        buffer.putShort(buffered + 10, (short)highLength, LITTLE_ENDIAN);
        buffered += IncrementRecord.RANGE_LENGTH;
        append(low, lowLength);
        append(high, Math.max(0, highLength));
        for (int i = 0; i < ranges.count(); i++) {
            writeEntry(i);
        }
    }

    private void writeEntry(final int index) {
        final int keyLength = ranges.key(index, low, 0);
        final boolean isOld = ranges.isOld(index);
        ranges.value(index, value);
        reserve(IncrementRecord.ENTRY_LENGTH + keyLength);
        buffer.putShort(buffered, (short)keyLength, LITTLE_ENDIAN);
        buffer.putInt(buffered + 2, isOld ? IncrementRecord.OLD_VALUE : value.length(), LITTLE_ENDIAN);
        buffered += IncrementRecord.ENTRY_LENGTH;
        append(low, keyLength);
        if (!isOld) {
            do {
                reserve(value.piece().capacity());
                append(value.piece(), value.piece().capacity());
            } while (value.nextPiece());
        }
    }

    private void append(final DirectBuffer source, final int length) {
        buffer.putBytes(buffered, source, 0, length);
        buffered += length;
    }

    private void reserve(final int length) {
        if (buffered + length > BUFFER_LENGTH) {
            flush();
        }
    }

    private void flush() {
        if (buffered > 0) {
            file.write(written, buffer, 0, buffered);
            crc = Crc32c.update(crc, buffer, 0, buffered);
            written += buffered;
            buffered = 0;
        }
    }

    private void complete() {
        header = new IncrementHeader(
            request.baseIndex, request.index, request.term, request.timestampMs, request.walChain, view.nextTableId(), digest.value(), written, crc,
            request.machineName, request.configuration, List.copyOf(tables));
        request.pin.release();
        file.close();
    }

    /** Returns true once the incremental snapshot is complete, or was abandoned as too large. */
    public boolean isOver() {
        return isTooLong || header != null;
    }

    /** Returns the last log index that the incremental snapshot includes. */
    public long index() {
        return request.index;
    }

    /** Hands the finished incremental snapshot to the caller, or returns null if it is unfinished or too large. Call at most once. */
    public TransferSource take() {
        if (isTooLong || header == null) {
            return null;
        }
        isHandedOut = true;
        return new IncrementSource(files, file.path(), header);
    }

    /** Releases the pin, and deletes the file unless {@link #take} has handed it over. */
    @Override
    public void close() {
        request.pin.release();
        if (!isHandedOut) {
            file.close();
            files.delete(file.path());
        }
    }
}

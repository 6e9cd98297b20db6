package io.cairn.engine.cluster.transfer;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.ChangedRanges;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.ReadTables;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.ValueView;
import io.cairn.snapshot.pace.Pacer;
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
public final class IncrementalWriter implements AutoCloseable {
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
    }

    private static final int BUFFER_LENGTH = 256 << 10;
    private static final int SLICE_BYTES = 64 << 10;
    /** For rate limiting, this many digested bytes count as one written byte, because hashing is cheaper than writing and sending. */
    private static final int DIGEST_SHARE = 4;

    private final IncrementalFiles files;
    private final Request request;
    private final Pacer rate;
    private final StorageFile file;
    private final ReadTables view;
    private final ChangedRanges ranges;
    private final ValueView value = new ValueView();
    private final UnsafeBuffer lowKey = new UnsafeBuffer(new byte[BTree.KEY_LENGTH_MAX]);
    private final UnsafeBuffer highKey = new UnsafeBuffer(new byte[BTree.KEY_LENGTH_MAX]);
    private final UnsafeBuffer buffer = new UnsafeBuffer(BufferUtil.allocateDirectAligned(BUFFER_LENGTH, 64));
    private final List<IncrementalHeader.Table> tables = new ArrayList<>();
    private int tableIndex;
    private boolean isTableBegun;
    private int bufferedBytes;
    private long writtenBytes;
    private int crc;
    private StateDigest digest;
    private IncrementalHeader header;
    private boolean isTooLong;
    private boolean isResultTaken;

    /** @param bytesPerSecond the write rate limit, or 0 for none. */
    public IncrementalWriter(final IncrementalFiles files, final Request request, final long bytesPerSecond) {
        this.files = files;
        this.request = request;
        rate = new Pacer(bytesPerSecond, null, System::nanoTime);
        view = request.tables.view(request.pin);
        view.forEach((id, name, size) -> tables.add(new IncrementalHeader.Table(id, size, name)));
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
        if (isDone() || !rate.allows(nowNs)) {
            return 0;
        }
        if (digest == null) {
            final long before = writtenBytes + bufferedBytes;
            writeSlice(before + SLICE_BYTES);
            rate.recordBytesWithCredit(writtenBytes + bufferedBytes - before, nowNs);
        } else {
            rate.recordBytesWithCredit(digest.doWork(SLICE_BYTES) / DIGEST_SHARE, nowNs);
            if (digest.isDone()) {
                complete();
            }
        }
        return 1;
    }

    private void writeSlice(final long until) {
        while (writtenBytes + bufferedBytes < until) {
            if (!isTableBegun) {
                if (tableIndex == tables.size()) {
                    flush();
                    digest = StateDigest.begin(view);
                    return;
                }
                ranges.start(request.pin, tables.get(tableIndex).id(), request.baseEpoch);
                isTableBegun = true;
            }
            if (ranges.next()) {
                writeRange(tables.get(tableIndex).id());
            } else {
                isTableBegun = false;
                tableIndex++;
            }
            if (writtenBytes + bufferedBytes > request.lengthMax) {
                isTooLong = true;
                request.pin.release();
                return;
            }
        }
    }

    private void writeRange(final int tableId) {
        final int lowLength = ranges.low(lowKey, 0);
        final int highLength = ranges.high(highKey, 0);
        reserve(IncrementalRecord.RANGE_LENGTH + lowLength + Math.max(0, highLength));
        buffer.putInt(bufferedBytes, tableId, LITTLE_ENDIAN);
        buffer.putInt(bufferedBytes + 4, ranges.count(), LITTLE_ENDIAN);
        buffer.putShort(bufferedBytes + 8, (short)lowLength, LITTLE_ENDIAN);
        buffer.putShort(bufferedBytes + 10, (short)highLength, LITTLE_ENDIAN);
        bufferedBytes += IncrementalRecord.RANGE_LENGTH;
        append(lowKey, lowLength);
        append(highKey, Math.max(0, highLength));
        for (int i = 0; i < ranges.count(); i++) {
            writeEntry(i);
        }
    }

    private void writeEntry(final int index) {
        final int keyLength = ranges.key(index, lowKey, 0);
        final boolean isOld = ranges.isOld(index);
        ranges.value(index, value);
        reserve(IncrementalRecord.ENTRY_LENGTH + keyLength);
        buffer.putShort(bufferedBytes, (short)keyLength, LITTLE_ENDIAN);
        buffer.putInt(bufferedBytes + 2, isOld ? IncrementalRecord.OLD_VALUE : value.length(), LITTLE_ENDIAN);
        bufferedBytes += IncrementalRecord.ENTRY_LENGTH;
        append(lowKey, keyLength);
        if (!isOld) {
            do {
                reserve(value.piece().capacity());
                append(value.piece(), value.piece().capacity());
            } while (value.nextPiece());
        }
    }

    private void append(final DirectBuffer source, final int length) {
        buffer.putBytes(bufferedBytes, source, 0, length);
        bufferedBytes += length;
    }

    private void reserve(final int length) {
        if (bufferedBytes + length > BUFFER_LENGTH) {
            flush();
        }
    }

    private void flush() {
        if (bufferedBytes > 0) {
            file.write(writtenBytes, buffer, 0, bufferedBytes);
            crc = Crc32c.update(crc, buffer, 0, bufferedBytes);
            writtenBytes += bufferedBytes;
            bufferedBytes = 0;
        }
    }

    private void complete() {
        header = new IncrementalHeader(
            request.baseIndex, request.index, request.term, request.timestampMs, request.walChain, view.nextTableId(), digest.value(), writtenBytes,
            crc,
            request.machineName, request.configuration, List.copyOf(tables));
        request.pin.release();
        file.close();
    }

    /** Returns true once the incremental snapshot is complete, or was abandoned as too large. */
    public boolean isDone() {
        return isTooLong || header != null;
    }

    /** Returns the last log index that the incremental snapshot includes. */
    public long index() {
        return request.index;
    }

    /** Hands the finished incremental snapshot to the caller, or returns null if it is unfinished or too large. Call at most once. */
    public TransferSource takeResult() {
        if (isTooLong || header == null) {
            return null;
        }
        isResultTaken = true;
        return TransferSource.ofIncrement(files, file.path(), header);
    }

    /** Releases the pin, and deletes the file unless {@link #takeResult} has handed it over. */
    @Override
    public void close() {
        request.pin.release();
        if (!isResultTaken) {
            file.close();
            files.delete(file.path());
        }
    }
}

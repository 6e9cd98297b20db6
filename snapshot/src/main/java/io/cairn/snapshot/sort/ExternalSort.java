package io.cairn.snapshot.sort;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.CloseHelper;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.collections.Int2ObjectHashMap;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Passes rows to a sink in as few ascending sequences as its memory and disk allow, normally one. The sink gets every row once, and rows with the
 * same key in the order in which they were added. One thread calls it at a time. After an exception, only {@link #close} may be called.
 *
 * <p>The caller fills one buffer while the <i>sorter</i> thread sorts the other and spills it as a run. A caller that would have to wait sorts its
 * buffer itself. The sorter merges the runs at the end, and also when it has no memory for another run or no disk space. Another thread calls the
 * sink meanwhile. As long as each table's rows arrive in order, they go straight to the sink.
 */
public final class ExternalSort implements AutoCloseable {
    /** The longest key, which must fit into one block together with the header of its row. */
    public static final int KEY_BYTES_MAX = 48 << 10;

    private static final int MERGED_BUFFERS = 4;
    private static final int MERGED_BUFFER_BYTES_MAX = 1 << 20;
    private static final Runnable NOTHING = () -> { };

    private final SpillSpace space;
    private final Consumer<RowBuffer> sink;
    private final TaskQueue sorter;
    private final TaskQueue writer;
    private final int runsMax;
    /** Owner: the caller. The sorter may be using {@link #handedOver}. */
    private RowBuffer filling;
    private RowBuffer handedOver;
    /** The last row of each table without its value; null once a row was out of order. Owner: the caller. */
    private Int2ObjectHashMap<ExpandableArrayBuffer> lastRows = new Int2ObjectHashMap<>();

    /** The sorter owns the fields below. */
    private final List<SortedRun> runs = new ArrayList<>();
    private final List<RowBuffer> merged;
    /** Null while nothing is spilled. */
    private SpillFile file;
    /** Any thread may read this. */
    private volatile long spillBytes;

    /**
     * @param memoryBytes 1 MiB to 1 GiB: a third each for the two buffers and for the merge. It is off-heap, and taken as it is used.
     * @param sink called by one thread at a time. The rows are valid until it returns. It may throw to end the sort.
     * @param hasThreads false to do all work on the caller's thread.
     */
    public ExternalSort(final long memoryBytes, final SpillSpace space, final Consumer<RowBuffer> sink, final boolean hasThreads) {
        this.space = space;
        this.sink = sink;
        final int shareBytes = (int)(memoryBytes / 3);
        final int mergedBytes = Math.min(MERGED_BUFFER_BYTES_MAX, shareBytes / 8 / MERGED_BUFFERS);
        filling = new RowBuffer(shareBytes);
        handedOver = new RowBuffer(shareBytes);
        merged = Stream.generate(() -> new RowBuffer(mergedBytes)).limit(MERGED_BUFFERS).toList();
        runsMax = (shareBytes - MERGED_BUFFERS * mergedBytes) / SpillFile.BLOCK_BYTES;
        sorter = new TaskQueue("cairn-load-sort", hasThreads);
        writer = new TaskQueue("cairn-load-write", hasThreads);
    }

    /** Deletes the empty file that a crash can leave in a spill directory. No sort may be using the directory. */
    public static void removeLeftovers(final StorageIo io, final Path directory) {
        SpillFile.removeLeftovers(io, directory);
    }

    /** Copies a row, and waits if both buffers are full. Throws what the sink or the spill file has thrown. */
    public void add(final int tableId, final byte[] key, final byte[] value, final long tag) {
        if (!filling.hasRoom(RowBuffer.rowBytes(key, value))) {
            handOver(false, NOTHING);
        }
        filling.add(tableId, key, value, tag);
    }

    /**
     * Waits until the sink has taken all rows. More can be added afterwards.
     *
     * @param whileWaiting runs several times a second while this thread waits, and may throw.
     */
    public void flush(final Runnable whileWaiting) {
        handOver(true, whileWaiting);
        sorter.await(0, whileWaiting);
    }

    /** Returns the disk space of the spill file. Any thread may call this. */
    public long spillBytes() {
        return spillBytes;
    }

    private void handOver(final boolean isLast, final Runnable whileWaiting) {
        final RowBuffer rows = filling;
        final boolean isInOrder = continuesInOrder(rows);
        final boolean isSortedHere = !isInOrder && sorter.isBusy();
        if (isSortedHere) {
            rows.sort();
        }
        sorter.await(0, whileWaiting);
        filling = handedOver;
        handedOver = rows;
        if (isLast) {
            filling.release();
        }
        sorter.add(() -> {
            try {
                if (isInOrder) {
                    sink.accept(rows);
                } else {
                    consume(rows, isSortedHere, isLast);
                }
                rows.clear();
            } catch (final RuntimeException | Error ex) {
                // Free the disk now, because the caller may take long to notice.
                closeFile();
                throw ex;
            }
        });
    }

    private void consume(final RowBuffer rows, final boolean isSorted, final boolean isLast) {
        if (!isSorted) {
            rows.sort();
        }
        final boolean isOnlyRun = isLast && runs.isEmpty();
        if (isOnlyRun || rows.count() == 0 || !trySpill(rows)) {
            merge();
            sink.accept(rows);
        } else if (isLast || runs.size() == runsMax) {
            rows.release();
            merge();
        }
    }

    /** Returns true if no table has had a key below its previous one so far. */
    private boolean continuesInOrder(final RowBuffer rows) {
        for (int i = 0; i < rows.count() && lastRows != null; i++) {
            final int row = rows.offset(i);
            ExpandableArrayBuffer last = lastRows.get(rows.tableId(i));
            if (last == null) {
                last = new ExpandableArrayBuffer();
                lastRows.put(rows.tableId(i), last);
            } else if (RowBuffer.compare(last, 0, rows.bytes(), row) > 0) {
                lastRows = null;
            }
            last.putBytes(0, rows.bytes(), row, RowBuffer.headBytes(rows.bytes(), row));
        }
        return lastRows != null;
    }

    /** Returns false if the disk has no room for the rows, or an optional file cannot be written. The earlier runs are still intact then. */
    private boolean trySpill(final RowBuffer rows) {
        try {
            file = file == null ? new SpillFile(space) : file;
            runs.add(SortedRun.write(file, rows));
            spillBytes = file.heldBytes();
            return true;
        } catch (final StorageException ex) {
            if (ex.kind() != StorageException.Kind.NO_SPACE && !space.isOptional()) {
                throw ex;
            }
            return false;
        }
    }

    /** Passes all runs to the sink, and waits for it. The spill file shrinks meanwhile, so that the sink can use its space. */
    private void merge() {
        final ByteBuffer blocks = NativeMemory.allocate(runs.size() * SpillFile.BLOCK_BYTES);
        try {
            for (int i = 0; i < runs.size(); i++) {
                runs.get(i).open(blocks.slice(i * SpillFile.BLOCK_BYTES, SpillFile.BLOCK_BYTES));
            }
            Collections.sort(runs);
            for (int turn = 0; !runs.isEmpty(); turn = (turn + 1) % MERGED_BUFFERS) {
                writer.await(MERGED_BUFFERS - 1, NOTHING);
                final RowBuffer rows = merged.get(turn);
                fill(rows);
                spillBytes = file.heldBytes();
                writer.add(() -> sink.accept(rows));
            }
        } finally {
            NativeMemory.release(blocks);
        }
        closeFile();
        writer.await(0, NOTHING);
    }

    /** Keeps the runs sorted by their current rows, which takes half the comparisons of a heap. */
    private void fill(final RowBuffer rows) {
        rows.clear();
        while (!runs.isEmpty() && rows.hasRoom(runs.get(0).rowBytes())) {
            final SortedRun run = runs.remove(0);
            if (run.moveRowTo(rows)) {
                runs.add(~Collections.binarySearch(runs, run), run);
            }
        }
    }

    private void closeFile() {
        final SpillFile closing = file;
        file = null;
        runs.clear();
        spillBytes = 0;
        CloseHelper.close(closing);
    }

    /** Discards the remaining rows, and frees the memory and the spill file. It waits for the work in progress, so make the sink throw first. */
    @Override
    public void close() {
        sorter.close();
        writer.close();
        filling.release();
        handedOver.release();
        merged.forEach(RowBuffer::release);
        closeFile();
    }
}

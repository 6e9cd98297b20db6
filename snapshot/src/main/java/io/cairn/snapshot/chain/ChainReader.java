package io.cairn.snapshot.chain;

import io.cairn.fsm.page.PageDescriptor;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.threads.Threads;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BufferUtil;
import org.agrona.LangUtil;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;

/**
 * Loads all pages of a chain into an arena in one pass of large sequential reads. Each page is verified while it is still in the CPU cache, and
 * nothing is allocated per page.
 *
 * <p>Not thread-safe. With several read threads, each file is split into that many contiguous page ranges.
 */
public final class ChainReader {
    private static final int READ_LENGTH = 1 << 20;

    private final int pageSize;
    private final Target target;
    private final int threads;
    private final LongConsumer pace;
    private final AtomicLong bytesRead = new AtomicLong();

    /** Receives verified pages. It may be called from several threads at once. */
    @FunctionalInterface
    public interface Target {
        void put(int pageId, long address);
    }

    /**
     * @param target receives the pages, and must have room for all of them.
     * @param pace called with the length of each read, on the reading thread.
     */
    public ChainReader(final int pageSize, final Target target, final int threads, final LongConsumer pace) {
        this.pageSize = pageSize;
        this.target = target;
        this.threads = threads;
        this.pace = pace;
    }

    /** Reads all pages. Damage is added to the chain's findings, and the arena must then be discarded. */
    public void read(final SnapshotChain chain) {
        for (final ChainElement element : chain.elements()) {
            readPages(element);
        }
    }

    public long bytesRead() {
        return bytesRead.get();
    }

    /** Reads the pages that the chain takes from one of its snapshots. */
    public void readPages(final ChainElement element) {
        final int pageCount = element.assigned().pageCount();
        final long pages = element.assigned().cardinality();
        if (threads == 1 || pages * pageSize < (long)threads * READ_LENGTH) {
            readPart(element, 0, pageCount);
            return;
        }
        final AtomicReference<Throwable> failure = new AtomicReference<>();
        final Thread[] others = new Thread[threads - 1];
        for (int i = 0; i < others.length; i++) {
            final int from = (int)((long)pageCount * (i + 1) / threads);
            final int to = (int)((long)pageCount * (i + 2) / threads);
            others[i] = Threads.daemon(() -> {
                try {
                    readPart(element, from, to);
                } catch (final RuntimeException | Error e) {
                    failure.compareAndSet(null, e);
                }
            }, "cairn-snapshot-reader-" + (i + 1));
        }
        try {
            for (final Thread other : others) {
                startOrRun(other);
            }
            readPart(element, 0, (int)((long)pageCount / threads));
        } finally {
            // The threads write to the arena until they end.
            Arrays.stream(others).forEach(Threads::joinUninterruptibly);
        }
        if (failure.get() != null) {
            LangUtil.rethrowUnchecked(failure.get());
        }
    }

    private static void startOrRun(final Thread reader) {
        try {
            reader.start();
        } catch (final OutOfMemoryError noThread) {
            reader.run();
        }
    }

    /** Reads the assigned pages with ids in the range [from, to). */
    private void readPart(final ChainElement element, final int from, final int to) {
        final int length = RecordReader.bufferLength(element, READ_LENGTH);
        final ByteBuffer memory = NativeMemory.allocate(length + pageSize);
        final long page = BufferUtil.address(memory) + length;
        final StoredPages pages = new StoredPages(element, from, to);
        final long epoch = element.header().epoch();
        try (RecordReader reader = new RecordReader(element, memory.slice(0, length), false, this::onRead)) {
            for (; pages.isOnPage(); pages.advance()) {
                if (!reader.readPage(pages, page)) {
                    continue;
                }
                if (PageDescriptor.epoch(page) > epoch) {
                    element.findings().add(PageFile.FILE_NAME, PageRecord.position(pages.location()), pages.page(),
                        "it says it is of epoch " + PageDescriptor.epoch(page) + ", the snapshot is of epoch " + epoch);
                } else {
                    target.put(pages.page(), page);
                }
            }
        } catch (final StorageException e) {
            RecordReader.onReadFailed(element, pages, e);
        } finally {
            NativeMemory.release(memory);
        }
    }

    private void onRead(final long bytes) {
        bytesRead.addAndGet(bytes);
        pace.accept(bytes);
    }
}

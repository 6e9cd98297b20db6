package io.cairn.wal;

import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.BufferUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

final class SegmentEvictionTest {
    private static final int SEGMENT_BYTES = 16 << 20;
    private static final int KEPT_SEGMENTS = (int)(SegmentEviction.KEPT_BYTES / SEGMENT_BYTES);
    private static final int PAYLOAD_BYTES = 8000;

    @TempDir
    Path dir;
    private final List<Segment> segments = new ArrayList<>();
    private LogFixture fixture;
    private WriteAheadLog log;

    @BeforeEach
    void open() throws IOException {
        fixture = new LogFixture(Files.createDirectory(dir.resolve("wal")));
        log = new WriteAheadLog(fixture.context().storageIo(new MappedStorageIo()).segmentBytes(SEGMENT_BYTES).acknowledgesUnforced(true).conclude());
        fixture.log = log;

        final Path probe = Files.write(dir.resolve("probe"), new byte[SEGMENT_BYTES], StandardOpenOption.CREATE, StandardOpenOption.SYNC);
        new MappedStorageIo().evict(probe, 0, SEGMENT_BYTES);
        assumeFalse(isCached(probe), "this system cannot evict the pages of a file");
    }

    @AfterEach
    void close() {
        log.close();
    }

    @Test
    @Tag("full")
    void shouldEvictOldSegmentsOnceTheyAreReadAndStillServeAndRecycleThem() throws IOException {
        try (LogCursor slow = log.newCursor()) {
            appendUntil(2);
            assertTrue(slow.next());
            appendUntil(KEPT_SEGMENTS + 4);
            assertTrue(isCached(segments.get(1).path()), "a cursor has still to read it");
        }

        appendUntil(KEPT_SEGMENTS + 5);
        assertFalse(isCached(segments.get(1).path()));
        assertFalse(isCached(segments.get(2).path()));
        assertTrue(isCached(segments.get(4).path()), "it is among the newest");

        log.releasePrefix(segments.get(2).baseIndex());
        appendUntil(KEPT_SEGMENTS + 8);
        try (LogCursor cursor = log.newCursor()) {
            while (cursor.next()) {
                assertTrue(cursor.verifyRecord());
            }
            assertEquals(log.lastIndex() + 1, cursor.nextIndex());
        }
    }

    @Test
    @Tag("full")
    void shouldSkipASegmentThatIsDeletedButNotRetiredYet() throws IOException {
        appendUntil(2);
        segments.get(0).path(null);
        appendUntil(KEPT_SEGMENTS + 4);
        assertFalse(isCached(segments.get(1).path()));
    }

    @Test
    void shouldLeavePreparedSegmentsOutOfTheCacheWhereMemoryIsShort() throws IOException {
        appendUntil(2);
        assertTrue(isCached(segments.get(1).path()));

        log.allocator().spareMemory(true);
        appendUntil(4);

        assertFalse(isCached(segments.get(3).path()));
    }

    private void appendUntil(final int segmentCount) {
        while (segments.size() < segmentCount) {
            final long index = fixture.append(RecordDescriptor.COMMAND, log.lastIndex() + 1, 1, PAYLOAD_BYTES);
            log.publish();
            if (index > 0 && !segments.contains(log.segmentOf(index))) {
                segments.add(log.segmentOf(index));
                log.force();
            }
            log.allocator().doWork();
        }
    }

    private static boolean isCached(final Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            final MappedByteBuffer middle = channel.map(FileChannel.MapMode.READ_ONLY, SEGMENT_BYTES / 2, 1);
            try {
                return middle.isLoaded();
            } finally {
                BufferUtil.free(middle);
            }
        }
    }
}

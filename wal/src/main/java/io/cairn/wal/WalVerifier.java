package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * Reads every byte of a stopped log and reports any problem: wrong checksums, breaks in the chain, wrong names or counts, and unused or padding bytes
 * that are not zero. Whether entries are missing is decided by the {@link LogJudgement}, whose refusal and warnings are findings too. It takes no
 * lock and modifies nothing. If the log is being appended to, its unfinished end appears as findings.
 *
 * <p>Each verification uses its own instance, on the calling thread.
 *
 * @hidden
 */
public final class WalVerifier {
    private final StorageIo storageIo;
    private final Path dir;
    private final List<WalFinding> findings = new ArrayList<>();
    private final UnsafeBuffer page = new UnsafeBuffer(BufferUtil.allocateDirectAligned(SegmentDescriptor.PAGE_LENGTH, 64));
    private final ChunkedFileReader stableReader = new ChunkedFileReader(StableFile.PAGE_LENGTH);
    /** The index below which the log has been compacted, or 0 if the metadata cannot be read. */
    private long compactedBelow;
    /** The number of intact records so far. {@link #firstIndex} and {@link #lastIndex} are -1 until a segment in use has been verified. */
    private long recordCount;
    private long firstIndex = -1;
    private long lastIndex = -1;
    /** The index at which the next segment must start, continuing {@link #chain} and {@link #term}. Negative at first, and after a damaged header. */
    private long nextIndex = -1;
    private int chain;
    private long term;

    private WalVerifier(final StorageIo storageIo, final Path dir) {
        this.storageIo = storageIo;
        this.dir = dir;
    }

    /** Verifies the log in {@code dir} and returns the findings. */
    public static WalVerification verify(final StorageIo storageIo, final Path dir) {
        return new WalVerifier(storageIo, dir).run();
    }

    private WalVerification run() {
        verifyIdentity();
        verifyStable();
        verifyValues();
        final List<WalFinding> judged = judge();
        final List<Path> paths = WalInspector.segmentPaths(storageIo, dir);
        for (final Path path : paths) {
            try (SegmentReader reader = new SegmentReader(storageIo, path)) {
                verifySegment(reader);
            } catch (final StorageException failure) {
                addFinding(path, 0, -1, failure.getMessage());
            }
        }
        judged.stream().filter(found -> findings.stream().noneMatch(known -> isSameDamage(known, found))).forEach(findings::add);
        return new WalVerification(paths.size(), recordCount, firstIndex, lastIndex, List.copyOf(findings));
    }

    private void addFinding(final Path file, final long offset, final long index, final String reason) {
        findings.add(new WalFinding(file, offset, index, reason));
    }

    private void verifyIdentity() {
        final Path path = dir.resolve(LogIdentity.FILE_NAME);
        if (!storageIo.exists(path)) {
            addFinding(path, 0, -1, "the identity file is missing");
            return;
        }
        try {
            LogIdentity.read(storageIo, dir);
            try (StorageFile file = storageIo.open(path, OpenMode.READ)) {
                if (file.size() != LogIdentity.FILE_LENGTH) {
                    addFinding(path, LogIdentity.FILE_LENGTH, -1, "the file has " + file.size() + " bytes instead of " + LogIdentity.FILE_LENGTH);
                }
                file.read(0, page, 0, LogIdentity.FILE_LENGTH);
                if (!LogIdentity.isUnusedZero(page)) {
                    addFinding(path, LogIdentity.UNUSED_OFFSET, -1, "unused bytes are not zero");
                }
            }
        } catch (final WalException | StorageException failure) {
            addFinding(path, 0, -1, failure.getMessage());
        }
    }

    /** Only the directory of a {@link LogStore} has this file. */
    private void verifyValues() {
        final Path path = dir.resolve(StoreValues.FILE_NAME);
        if (storageIo.exists(path)) {
            verifyCopies(path, StoreValues.RECORD_COUNT, record -> SegmentDescriptor.SECTOR_CRC_OFFSET);
        } else if (hasCreatedValues()) {
            addFinding(path, 0, -1, "the file with the first index and the named values is missing");
        }
    }

    /** A store whose creation was interrupted has term 0, and its next open creates the file. */
    private boolean hasCreatedValues() {
        try {
            return LogStore.isStore(storageIo, dir) && LogFormat.storedTerm(storageIo, dir) > 0;
        } catch (final WalException | StorageException unreadable) {
            // The identity or the stable store has a finding of its own.
            return false;
        }
    }

    private void verifyStable() {
        final Path path = dir.resolve(StableFile.FILE_NAME);
        if (!storageIo.exists(path)) {
            addFinding(path, 0, -1, "the stable store is missing");
            return;
        }
        verifyCopies(path, StableFile.RECORD_COUNT, record -> record == 0 ? StableStore.USED_LENGTH : LogMetadata.USED_LENGTH);
    }

    private void verifyCopies(final Path path, final int recordCount, final IntUnaryOperator usedLength) {
        try (StorageFile file = storageIo.open(path, OpenMode.READ)) {
            final int length = StableFile.lengthOf(recordCount);
            if (file.size() != length) {
                addFinding(path, 0, -1, "the file has " + file.size() + " bytes instead of " + length);
            }
            stableReader.open(file, length);
            for (int record = 0; record < recordCount; record++) {
                for (int slot = 0; slot < 2; slot++) {
                    verifyCopy(file, record, slot, 0, usedLength.applyAsInt(record));
                    verifyCopy(file, record, slot, 1, usedLength.applyAsInt(record));
                }
            }
        }
    }

    private void verifyCopy(final StorageFile file, final int record, final int slot, final int copy, final int used) {
        final int offset = StableFile.offset(record, slot, copy);
        page.putBytes(0, new UnsafeBuffer(stableReader.addressOf(offset, StableFile.PAGE_LENGTH), StableFile.PAGE_LENGTH), 0, StableFile.PAGE_LENGTH);
        if (!StableFile.isValid(page, record)) {
            final String unread = stableReader.describeUnreadable(offset, StableFile.PAGE_LENGTH);
            addFinding(file.path(), offset, -1, "copy " + copy + " of slot " + slot + " of record " + record + " is damaged" +
                (unread == null ? "" : ": " + unread));
            return;
        }
        verifyZero(file.path(), offset, used, SegmentDescriptor.SECTOR_CRC_OFFSET);
        verifyZero(file.path(), offset, SegmentDescriptor.SECTOR_LENGTH, StableFile.PAGE_LENGTH);
    }

    /** Reports the first non-zero byte in [from, to) of the buffered page, which starts at file offset {@code base}. */
    private void verifyZero(final Path path, final long base, final int from, final int to) {
        final int at = SegmentDescriptor.firstNonZero(page.addressOffset() + from, to - from);
        if (at < to - from) {
            addFinding(path, base + from + at, -1, "an unused byte is not zero");
        }
    }

    /** Reports the first byte in [from, to) of a segment that is non-zero or unreadable. */
    private void verifyZero(final SegmentReader reader, final int from, final int to) {
        final int at = reader.bytes().firstNonZero(from, to);
        if (at < to) {
            addFinding(reader, at, -1, "an unused byte is not zero");
        }
    }

    /** Reports a finding. If the byte at {@code offset} is unreadable, the read error replaces the given reason. */
    private void addFinding(final SegmentReader reader, final int offset, final long index, final String reason) {
        final String unread = reader.bytes().describeUnreadable(offset, 1);
        addFinding(reader.path(), offset, index, unread == null ? reason : unread);
    }

    private void verifySegment(final SegmentReader reader) {
        final Path path = reader.path();
        if (reader.problem() != null) {
            final String name = path.getFileName().toString();
            addFinding(path, 0, SegmentNames.isActive(name) ? SegmentNames.baseIndex(name) : -1, reader.problem());
            nextIndex = -2;
            return;
        }
        verifyZero(reader, SegmentDescriptor.HEADER_USED_LENGTH, SegmentDescriptor.SECTOR_CRC_OFFSET);
        verifyZero(reader, SegmentDescriptor.SECTOR_LENGTH, SegmentDescriptor.PAGE_LENGTH);
        if (reader.baseIndex() == SegmentDescriptor.NOT_BEGUN) {
            verifyZero(reader, SegmentDescriptor.MARKS_OFFSET, reader.length());
            return;
        }
        verifyMarks(reader);
        verifyContinuity(reader);
        verifyRecords(reader);
        verifyFooter(reader);
        nextIndex = reader.expectedIndex();
        lastIndex = nextIndex - 1;
        chain = reader.expectedChain();
        term = reader.lastTerm();
        recordCount += reader.intactCount();
    }

    private void verifyContinuity(final SegmentReader reader) {
        if (firstIndex < 0) {
            firstIndex = reader.baseIndex();
        }
        if (nextIndex < 0) {
            return;
        }
        final boolean continuesChain = reader.baseIndex() == nextIndex && reader.prevChain() == chain && reader.prevTerm() == term;
        if (reader.baseIndex() >= nextIndex && !continuesChain && reader.baseIndex() <= compactedBelow) {
            // A break below the first index is harmless, because compacted segments are recycled in any order, and may outlast a reset.
            firstIndex = reader.baseIndex();
        } else if (reader.baseIndex() != nextIndex) {
            addFinding(
                reader.path(), 0, nextIndex, "the segment begins at index " + reader.baseIndex() + ", the one before ends before " + nextIndex);
        } else if (!continuesChain) {
            addFinding(reader.path(), 0, nextIndex, "the segment does not continue the one before");
        }
    }

    private void verifyMarks(final SegmentReader reader) {
        if (!reader.bytes().isReadable(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.PAGE_LENGTH)) {
            addFinding(reader, SegmentDescriptor.MARKS_OFFSET, -1, null);
            return;
        }
        for (int i = 0; i < SegmentDescriptor.MARK_COUNT; i++) {
            final int offset = SegmentDescriptor.MARKS_OFFSET + i * SegmentDescriptor.SECTOR_LENGTH;
            final long mark = reader.bytes().addressOf(offset, SegmentDescriptor.SECTOR_LENGTH);
            if (SegmentDescriptor.isMarkValid(mark, reader.id(), reader.limit())) {
                verifyZero(reader, offset + SegmentDescriptor.MARK_USED_LENGTH, offset + SegmentDescriptor.SECTOR_CRC_OFFSET);
            } else if (SegmentDescriptor.firstNonZero(mark, SegmentDescriptor.SECTOR_LENGTH) < SegmentDescriptor.SECTOR_LENGTH) {
                addFinding(reader, offset, -1, "the mark's checksum does not match, or it ends the records outside of their room");
            }
        }
    }

    private void verifyRecords(final SegmentReader reader) {
        final int findingsBefore = findings.size();
        while (reader.next()) {
            if (reader.recordProblem() != null) {
                // Report a damaged record if the non-zero byte lies within the record header. If it lies further on, report that byte's own offset.
                final int dirty = reader.bytes().firstNonZero(reader.skipEndMark(reader.offset()), reader.limit());
                final boolean isRecord = dirty < reader.offset() + RecordDescriptor.HEADER_LENGTH;
                addFinding(reader.path(), isRecord ? reader.offset() : dirty, reader.expectedIndex(), reader.recordProblem());
                continue;
            }
            final int used = UnsafeApi.getInt(reader.recordAddress());
            final int end = reader.offset() + RecordDescriptor.alignedLength(used - RecordDescriptor.HEADER_LENGTH);
            final int dirty = reader.bytes().firstNonZero(reader.offset() + used, end);
            if (dirty < end) {
                addFinding(reader, dirty, reader.index(), "a padding byte is not zero");
            }
        }
        if (findings.size() == findingsBefore) {
            verifyZero(reader, reader.skipEndMark(reader.intactEnd()), reader.limit());
        }
    }

    private void verifyFooter(final SegmentReader reader) {
        final int limit = reader.limit();
        final int length = reader.length() - limit;
        if (reader.bytes().firstNonZero(limit, reader.length()) == reader.length()) {
            return;
        }
        if (!reader.isSealed()) {
            final boolean isIntact = SegmentDescriptor.isFooterIntact(reader.footer(), length, reader.id());
            final String unread = reader.bytes().describeUnreadable(limit, length);
            addFinding(reader.path(), limit, -1, unread != null ? unread :
                isIntact ? "the footer's counts and offsets lead out of the segment" : "the footer's checksum does not match");
            return;
        }
        final UnsafeBuffer footer = new UnsafeBuffer(new byte[length]);
        footer.putBytes(0, new UnsafeBuffer(reader.footer(), length), 0, length);
        final long lastInFooter = footer.getLong(SegmentDescriptor.FOOTER_LAST_INDEX_OFFSET);
        if (footer.getLong(SegmentDescriptor.FOOTER_BASE_INDEX_OFFSET) != reader.baseIndex() ||
            lastInFooter != reader.expectedIndex() - 1 ||
            footer.getInt(SegmentDescriptor.FOOTER_CHAIN_OFFSET) != reader.expectedChain() ||
            footer.getInt(SegmentDescriptor.FOOTER_RECORDS_END_OFFSET) != reader.intactEnd()) {
            addFinding(reader.path(), limit, lastInFooter, "the footer does not match the records");
        }
        final int sparseCount = footer.getInt(SegmentDescriptor.FOOTER_SPARSE_COUNT_OFFSET);
        final int used = SegmentDescriptor.FOOTER_FIXED_LENGTH + 8 * sparseCount +
            16 * footer.getInt(SegmentDescriptor.FOOTER_TERM_COUNT_OFFSET) +
            16 * footer.getInt(SegmentDescriptor.FOOTER_CONFIGURATION_COUNT_OFFSET);
        verifyZero(reader, limit + SegmentDescriptor.FOOTER_USED_LENGTH, limit + SegmentDescriptor.FOOTER_CRC_OFFSET);
        verifyZero(reader, limit + used, reader.length());
        for (int i = 0; i < sparseCount; i++) {
            final int entry = SegmentDescriptor.FOOTER_FIXED_LENGTH + 8 * i;
            final long index = reader.baseIndex() + footer.getInt(entry);
            final int offset = footer.getInt(entry + 4);
            if (offset >= reader.intactEnd() || reader.indexAt(offset) != index) {
                addFinding(reader.path(), limit + entry, index, "the sparse index does not match the records");
            }
        }
    }

    /** Returns what a writer would refuse or warn of. */
    private List<WalFinding> judge() {
        try {
            final JudgedLog judged = JudgedLog.of(storageIo, dir, 0);
            compactedBelow = judged.firstIndex();
            return judged.refused() == null ? judged.warnings() : List.of(judged.refused());
        } catch (final WalException | StorageException failure) {
            // A reset in progress is no damage, and a damaged identity or stable file usually has its finding already.
            final boolean isReset = failure instanceof WalException refusal && refusal.kind() == WalException.Kind.USAGE;
            compactedBelow = isReset ? Long.MAX_VALUE : 0;
            return isReset || !findings.isEmpty() ? List.of() : List.of(new WalFinding(dir, 0, -1, failure.getMessage()));
        }
    }

    private static boolean isSameDamage(final WalFinding one, final WalFinding other) {
        return one.index() == other.index() || one.file().equals(other.file()) && one.offset() == other.offset();
    }
}

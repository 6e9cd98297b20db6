package io.cairn.wal;

import io.cairn.wal.io.ScratchStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Verifies a log like {@link WalVerifier}, and then separates harmless crash leftovers from damage. It runs recovery on a scratch copy and verifies
 * the result. Findings that have disappeared are leftovers, which the next open removes without losing data.
 *
 * <p>A finding that no crash can cause counts as damage even if recovery repairs it. That applies to anything in {@code identity} and {@code stable}.
 * In a cleanly closed log it applies to all files except spares and compacted segments, which are recycled without an fsync.
 *
 * @hidden
 */
public final class WalRehearsal {
    private static final int SEGMENT_BYTES = 16 * SegmentDescriptor.PAGE_LENGTH;

    private WalRehearsal() {
    }

    /**
     * Verifies a log directory without modifying it. If a process has the log open, all findings are reported unfiltered.
     *
     * @return the result, with harmless crash leftovers in {@link WalVerification#leftovers()} instead of the findings.
     */
    public static WalVerification verify(final StorageIo storageIo, final Path dir) {
        final WalVerification found = WalVerifier.verify(storageIo, dir);
        if (found.isGood() || storageIo.lockHolder(dir) != null) {
            return found;
        }
        try (ScratchStorageIo scratch = new ScratchStorageIo(storageIo, dir)) {
            return separateLeftovers(found, open(scratch, dir), WalVerifier.verify(scratch, dir));
        } catch (final WalException | StorageException refusal) {
            // Recovery refuses to open the log, so all findings count as damage.
            return found;
        }
    }

    private static RecoveryReport open(final ScratchStorageIo scratch, final Path dir) {
        final WalContext context = new WalContext()
            .dir(dir)
            .storageIo(scratch)
            .segmentBytes(SEGMENT_BYTES)
            .recordBytesMax(SegmentDescriptor.PAGE_LENGTH)
            .preTouchPages(0);
        try (WriteAheadLog log = new WriteAheadLog(context.conclude())) {
            return log.recovery();
        }
    }

    private static boolean isLeftByACrash(final WalFinding finding, final RecoveryReport opening, final long firstIndex) {
        final String name = finding.file().getFileName().toString();
        // A power loss can undo the rename of a compacted segment, and keep the new header that recycling gave it.
        final boolean isCompacted = SegmentNames.isActive(name) && SegmentNames.baseIndex(name) < firstIndex;
        if (SegmentNames.isSpare(name) || isCompacted) {
            return true;
        }
        final boolean isUpdatedAtomically = name.equals(LogIdentity.FILE_NAME) || name.equals(StableFile.FILE_NAME);
        return opening.isUnclean() && !isUpdatedAtomically;
    }

    private static WalVerification separateLeftovers(final WalVerification before, final RecoveryReport opening, final WalVerification after) {
        final List<WalFinding> damage = new ArrayList<>(after.findings());
        final List<WalFinding> leftovers = new ArrayList<>();
        for (final WalFinding finding : before.findings()) {
            if (!after.findings().contains(finding)) {
                (isLeftByACrash(finding, opening, after.firstIndex()) ? leftovers : damage).add(finding);
            }
        }
        // An undecided entry may have been acknowledged, so dropping it counts as damage.
        for (final WalFinding warning : opening.warnings()) {
            leftovers.removeIf(leftover -> leftover.index() == warning.index());
            damage.add(warning);
        }
        return new WalVerification(
            before.segmentCount(), after.recordCount(), after.firstIndex(), after.lastIndex(), List.copyOf(damage), List.copyOf(leftovers));
    }
}

package io.cairn.snapshot.crash;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.snapshot.store.LoadedSnapshot;
import io.cairn.snapshot.store.RestoreReport;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A directory of snapshots (a chain with increments, and its fallback), damaged in every way: the verifier reports each damage with its snapshot,
 * file and offset; a restore gives the newest state, or says what is wrong and falls back to an older one, whole; never a wrong value. A second run
 * with {@code -Dcairn.crash.seeds=N} flips N bits of each byte.
 */
@Tag("background")
final class SnapshotDamageTest {
    private static final int BITS = Math.min(8, Math.max(1, Integer.getInteger("cairn.crash.seeds", 1)));
    /** A short run flips one in so many bytes of padding, and of format 2. */
    private static final int SAMPLE = BITS > 1 ? 1 : 29;
    /** It verifies after each flip, and restores after one in so many. */
    private static final int RESTORE_EVERY = BITS > 1 ? 1 : 3;
    private static final int MULTIPLE_DAMAGES = 300 * Integer.getInteger("cairn.crash.seeds", 1);

    private final SnapshotRun run = new SnapshotRun("damage", 21, 2, 2, 3, 150).quietly();
    private final SplittableRandom random = new SplittableRandom(77);
    private final List<String> wrong = new ArrayList<>();
    private SimulatedStorageIo disk;
    private List<SnapshotManifest> newestChain;
    private long releasable;
    private long newest;
    private int whole;
    private int fellBack;
    private int refused;
    private int nothingLeft;
    private boolean bothChainsDamaged;

    /** Leaves no parity, so that all damage is beyond repair. */
    private void prepare(final int format) {
        prepareWithParity(format);
        disk.files().stream().filter(file -> file.endsWith(ParityLayout.FILE_NAME)).forEach(disk::damageByLoss);
    }

    /** In format 3 the fallback needs a part. */
    private void prepareWithParity(final int format) {
        run.format(format).take(false);
        if (format == 2) {
            run.change(5).take(false).work().change(1).take(true).change(1).take(true).work();
        }
        for (int i = 0; i < 30 && format == 3 && !(hasPart() && run.store().newest().orElseThrow().isIncremental()); i++) {
            run.change(1).take(true).work();
        }
        assertEquals(format == 3, hasPart());
        newestChain = SnapshotRun.newestChain(run.store());
        releasable = run.store().releasableIndex();
        newest = run.store().newestIndex();
        run.store().close();
        disk = run.disk();
        assertTrue(releasable > 0 && releasable < newest);
        assertTrue(run.store().newest().orElseThrow().isIncremental());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void shouldReportNothingWhenNothingIsDamaged(final int format) {
        prepare(format);
        for (final String name : new SnapshotVerifier(disk).names(SnapshotRun.DIR)) {
            assertEquals(List.of(), new SnapshotVerifier(disk).verify(SnapshotRun.DIR, name));
        }
        restore("nothing damaged", disk.afterProcessCrash());
        report("nothing");
        assertEquals(1, whole);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("full")
    void shouldReportAndNeverRestoreAWrongValueWhenAnyBitIsFlipped(final int format) {
        prepare(format);
        for (final Path file : disk.files()) {
            final int size = (int)disk.sizeOf(file);
            for (int offset = 0; offset < size; offset += format == 2 ? SAMPLE : 1) {
                final byte good = disk.byteAt(file, offset);
                final boolean unused = good == 0 && offset > 0 && disk.byteAt(file, offset - 1) == 0;
                final int first = random.nextInt(8);
                for (int bit = 0; bit < BITS && (!unused || offset % SAMPLE == 0); bit++) {
                    final byte bad = (byte)(good ^ 1 << (first + bit & 7));
                    final String what = "bit " + (first + bit & 7) + " of byte " + offset + " of " + file + " (" + good + " to " + bad + ")";
                    disk.damage(file, offset, bad);
                    verify(what, file, offset);
                    if (offset % RESTORE_EVERY == 0) {
                        restore(what, disk.afterProcessCrash());
                    }
                    disk.damage(file, offset, good);
                }
            }
        }
        report("single bits");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("full")
    void shouldNeverRestoreAWrongValueWhenManyBytesAreDamaged(final int format) {
        prepare(format);
        damageManyBytes(format);
        assertTrue(fellBack > 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("full")
    void shouldAlwaysRestoreTheNewestWhenThereIsParity(final int format) {
        prepareWithParity(format);
        damageManyBytes(format);
        assertEquals(0, fellBack + refused + nothingLeft);
    }

    private void damageManyBytes(final int format) {
        final List<Path> files = disk.files();
        for (int i = 0; i < (format == 2 ? MULTIPLE_DAMAGES / 3 : MULTIPLE_DAMAGES); i++) {
            final SimulatedStorageIo damaged = disk.afterProcessCrash();
            final Path file = files.get(random.nextInt(files.size()));
            final int size = (int)damaged.sizeOf(file);
            final int from = random.nextInt(size);
            final int length = 1 + random.nextInt(Math.min(size - from, random.nextBoolean() ? 64 : 4096));
            final int mode = random.nextInt(3);
            for (int offset = from; offset < from + length; offset++) {
                final byte value = mode == 0 ? 0 : mode == 1 ? (byte)random.nextInt(256) : damaged.byteAt(file, random.nextInt(size));
                damaged.damage(file, offset, value);
            }
            restore("damage " + i + ": " + length + " bytes from " + from + " of " + file + " mode " + mode, damaged);
        }
        report("many bytes");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("full")
    void shouldReportAndNeverRestoreAWrongValueWhenFilesAreCutSwappedOrGone(final int format) {
        prepare(format);
        final List<Path> files = disk.files();
        for (final Path file : files) {
            final long size = disk.sizeOf(file);
            for (final long cut : new long[]{0, 1, 511, 4095, 4096, size / 2, size - 4096, size - 1, size + 1, size + 4096}) {
                if (cut >= 0 && cut != size) {
                    final SimulatedStorageIo damaged = disk.afterProcessCrash();
                    damaged.damageSize(file, cut);
                    verifyAny(file + " is " + cut + " instead of " + size + " bytes long", damaged);
                }
            }
            final SimulatedStorageIo lost = disk.afterProcessCrash();
            lost.damageByLoss(file);
            verifyAny(file + " is gone", lost);
            for (final Path other : files) {
                if (other.compareTo(file) > 0) {
                    final SimulatedStorageIo swapped = disk.afterProcessCrash();
                    swapped.damageBySwap(file, other);
                    bothChainsDamaged = isOfNewestChain(file) != isOfNewestChain(other);
                    verifyAny(file + " and " + other + " are swapped", swapped);
                    bothChainsDamaged = false;
                }
            }
        }
        report("files");
    }

    private void verify(final String what, final Path file, final int offset) {
        final Path relative = SnapshotRun.DIR.relativize(file);
        final String name = relative.getName(0).toString();
        final String inside = relative.subpath(1, relative.getNameCount()).toString();
        try {
            final List<SnapshotFinding> findings = new SnapshotVerifier(disk).verify(SnapshotRun.DIR, name);
            boolean named = false;
            for (final SnapshotFinding finding : findings) {
                named |= finding.snapshot().equals(name) && finding.file().equals(inside) &&
                    finding.offset() <= offset && offset < finding.offset() + 4096;
            }
            if (!named) {
                wrong.add("verify does not report " + what + ", it says " + findings);
            }
        } catch (final RuntimeException | Error failure) {
            wrong.add("verify fails on " + what + ": " + failure);
        }
        checkWrong();
    }

    private void verifyAny(final String what, final SimulatedStorageIo damaged) {
        boolean found = false;
        try {
            for (final String name : new SnapshotVerifier(damaged).names(SnapshotRun.DIR)) {
                found |= !new SnapshotVerifier(damaged).verify(SnapshotRun.DIR, name).isEmpty();
            }
            if (!found) {
                wrong.add("verify does not report that " + what);
            }
        } catch (final RuntimeException | Error failure) {
            wrong.add("verify fails when " + what + ": " + failure);
        }
        restore(what, damaged);
    }

    private void restore(final String what, final SimulatedStorageIo damaged) {
        SnapshotRun.STATES.incrementAndGet();
        try (SnapshotStore store = new SnapshotStore(run.context(damaged))) {
            final RestoreReport report = store.restoreNewest(PagedState::newArena);
            if (report.loaded().isEmpty()) {
                nothingLeft++;
                if (!bothChainsDamaged || report.findings().isEmpty()) {
                    wrong.add("nothing restored after " + what + ": " + report.findings());
                }
            } else {
                judge(what, report);
            }
        } catch (final SnapshotException | StorageException refusal) {
            refused++;
        } catch (final RuntimeException | Error failure) {
            wrong.add("restoring fails without a clear error after " + what + ": " + failure);
        }
        if (damaged.openHandles() != 0) {
            wrong.add("handles left open after " + what);
        }
        damaged.close();
        checkWrong();
    }

    private void judge(final String what, final RestoreReport report) {
        final LoadedSnapshot loaded = report.loaded().orElseThrow();
        final long index = loaded.manifest().index();
        final String differs = SnapshotRun.differs(loaded, run.stateAt(index));
        loaded.tables().arena().close();
        if (differs != null) {
            wrong.add("harmed by " + what + ": the state at " + index + ": " + differs);
        }
        if (index == newest) {
            whole++;
            return;
        }
        fellBack++;
        if (index < releasable) {
            wrong.add("fell back to " + index + " below the released log (" + releasable + ") after " + what);
        }
        if (report.findings().isEmpty() || report.skipped().isEmpty()) {
            wrong.add("fell back to " + index + " in silence after " + what);
        }
    }

    private boolean isOfNewestChain(final Path file) {
        return newestChain.stream().anyMatch(element -> file.startsWith(SnapshotRun.DIR.resolve(element.name())));
    }

    private boolean hasPart() {
        return run.store().listWithParts().size() > run.store().list().size();
    }

    private void checkWrong() {
        if (wrong.size() >= 40) {
            report("stopped early");
        }
    }

    private void report(final String what) {
        System.out.println("snapshot damage, " + what + ": " + whole + " unharmed, " + fellBack + " fell back, " + refused + " refused, " +
            nothingLeft + " left nothing");
        assertEquals("", String.join("\n", wrong));
    }
}

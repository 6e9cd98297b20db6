package io.cairn.engine.sim;

import io.cairn.engine.Backup;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.readonly.ReadOnlyNode;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.format.PageFile;
import io.cairn.wal.WalException;
import io.cairn.wal.WalRehearsal;
import io.cairn.wal.WalVerification;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Uses a writable open as the oracle for every other reader of a single node's directory. At random moments it copies the disk as a crash would leave
 * it, and usually damages one file. A read-only open, a backup with its restore, and a checkpoint must then give the writer's rows and warnings, or
 * refuse, which none of them may do to an undamaged directory. Where the writer refuses, they may succeed only with the rows of the undamaged copy.
 * The run itself is not affected. Single-threaded.
 */
final class ReaderChecker {
    private static final Path DATA = Path.of("/data");
    private static final Path WAL = DATA.resolve("wal");
    private static final Path COPY = Path.of("/copy");
    private static final long INTERVAL_MAX_NS = 1_500 * Timeline.MS;
    private static final long STEP_NS = 100_000;
    private static final int STEPS_MAX = 300_000;

    private final SplittableRandom random;
    private final Coverage coverage;
    private FaultMix mix;
    private long dueNs;
    /** The clock of the engines that open the copies. It runs only while they do. */
    private long clockNs;

    /**
     * What a reader has given.
     *
     * @param rows null if it has refused, for the reason {@code refusal}.
     * @param warnings for a writer, only those that every reader must repeat.
     */
    private record Outcome(Rows rows, List<String> warnings, Throwable refusal) {
        @Override
        public String toString() {
            return rows == null ? "refuses with " + refusal : "succeeds with the warnings " + warnings;
        }
    }

    ReaderChecker(final SplittableRandom random, final Coverage coverage) {
        this.random = random;
        this.coverage = coverage;
        dueNs = random.nextLong(INTERVAL_MAX_NS);
    }

    /** Runs a check if one is due, or earlier while the node is down, because only then can its crash have interrupted a disk operation. */
    void step(final SimulatedMember node, final FaultMix currentMix, final long nowNs) {
        if (nowNs < dueNs - (node.isUp() ? 0 : INTERVAL_MAX_NS / 4)) {
            return;
        }
        dueNs = Math.max(dueNs, nowNs) + random.nextLong(INTERVAL_MAX_NS);
        mix = currentMix;
        clockNs = nowNs;
        try (SimulatedStorageIo crashed = random.nextBoolean() ? node.disk().afterPowerLoss(random.nextLong()) : node.disk().afterProcessCrash();
            SimulatedStorageIo damaged = crashed.afterProcessCrash()) {
            for (final SimulatedStorageIo disk : List.of(crashed, damaged)) {
                disk.seedIds(random.nextLong()).capacityBytes(1L << 40).capacityBytes(null, 0).linksSupported(random.nextBoolean());
            }
            if (WriteAheadLog.isFormatted(io(crashed), WAL)) {
                final String damage = random.nextInt(6) == 0 ? null : DiskDamage.injectInOneFile(damaged, random);
                check(crashed, damaged, damage, damage == null && !node.hasDiskFaults());
            }
        }
    }

    private void check(final SimulatedStorageIo crashed, final SimulatedStorageIo damaged, final String damage, final boolean isSound) {
        final Map<String, Outcome> readers = new LinkedHashMap<>();
        final WalVerification verification = WalRehearsal.verify(io(damaged), WAL);
        final Outcome readOnly = attempt(damaged, disk -> readOnly(disk, isSound));
        readers.put("a read-only open", readOnly);
        readers.put("a backup", attempt(damaged, this::backUpAndRestore));
        readers.put("a checkpoint", attempt(damaged, this::checkpoint));
        final Outcome writer = attempt(damaged, disk -> open(disk, DATA, null));
        final String context = "; a writable open " + writer + "; after a crash" + (damage == null ? "" : ", " + damage);

        final boolean isLogDamaged = writer.warnings.stream().anyMatch(warning -> warning.startsWith(WAL.toString())) ||
            SimulatedMember.hasCause(writer.refusal, WalException.class::isInstance);
        if (isLogDamaged ? verification.isGood() : isSound && !verification.isGood()) {
            throw new AssertionError("a reader differs from a writable open: wal verify finds " + verification.findings() + context);
        }
        final Rows expected = writer.rows != null ? writer.rows : attempt(crashed, disk -> open(disk, DATA, null)).rows;
        // A store that has crashed before its first entry has nothing to copy, and a backup says so.
        final boolean hasRowsToCopy = writer.rows != null && !writer.rows.table(0).isEmpty();
        readers.forEach((name, reader) -> {
            final boolean mustSucceed = isSound && (hasRowsToCopy || reader == readOnly);
            if (mustSucceed && reader.rows == null) {
                throw new AssertionError("a reader refuses an undamaged directory: " + name + " " + reader + context);
            }
            final String difference = reader.rows == null ? null : expected == null ? "it succeeds" : reader.rows.differenceFrom(expected);
            final boolean isSilent = reader.rows != null && !writer.warnings.stream().allMatch(warning -> repeats(reader, warning));
            if (difference != null || isSilent) {
                throw new AssertionError(
                    "a reader differs from a writable open: " + name + " " + reader + (isSilent ? "" : ", and " + difference) + context);
            }
            coverage.add(reader.rows == null ? Coverage.Event.COPY_REFUSED :
                reader.warnings.isEmpty() ? Coverage.Event.COPY_COMPARED : Coverage.Event.COPY_WARNED);
        });
        if (readers.values().stream().allMatch(reader -> reader.rows != null)) {
            coverage.add(Coverage.Event.COPY_READ_BY_EVERY_READER);
        }
    }

    /** A writer adds to a log's warning what it has done about it. Of a snapshot, readers may find the same damage in other words. */
    private static boolean repeats(final Outcome reader, final String warning) {
        return reader.warnings.stream().anyMatch(own -> warning.startsWith(WAL.toString()) ? warning.startsWith(own) : own.startsWith(warning));
    }

    /** Runs a reader on its own copy of a disk. A store with lost pages opens, and refuses only when its rows are read. */
    private Outcome attempt(final SimulatedStorageIo disk, final Function<StorageIo, Outcome> reader) {
        try (SimulatedStorageIo copy = disk.afterProcessCrash()) {
            return reader.apply(io(copy));
        } catch (final EngineException | WalException | SnapshotException | StorageException | DamagedPageException refusal) {
            return new Outcome(null, List.of(), refusal);
        }
    }

    private StorageIo io(final SimulatedStorageIo disk) {
        return mix.variant().isWindows() ? disk.onWindows() : disk;
    }

    private long epochMs() {
        return MemberClocks.EPOCH_MS + clockNs / Timeline.MS;
    }

    /** Returns the run's settings, except that all pages are read at the start, so that damage shows before the rows are copied. */
    private EngineContext context(final StorageIo io, final Path dir) {
        return DrawnSettings.draw(mix).configure(EngineAccess.newSimulatedContext(), mix, 0).set("state.cache.size", "64m")
            .set("state.preload", "true").set("verify.on.open", "false").set("snapshot.rate", "0")
            .dataDirectory(dir).storageIo(io).handDriven(random.nextLong()).clocks(this::epochMs, () -> clockNs += 1_000);
    }

    /** @param copyWarnings the warnings of the tool that has made this directory, or null if the directory is the original. */
    private Outcome open(final StorageIo io, final Path dir, final List<String> copyWarnings) {
        MemoryBudget.onLaunch();
        try (StorageEngine engine = StorageEngine.launch(context(io, dir))) {
            final long lastIndex = EngineAccess.log(engine).recovery().lastIndex();
            for (int steps = 0; engine.appliedIndex() < lastIndex; steps++) {
                if (!engine.isServing()) {
                    throw new EngineException("the replay has failed: " + engine.failure(), engine.failure());
                }
                if (steps == STEPS_MAX) {
                    throw new AssertionError("a copy of a single node does not replay its log: " + engine.appliedIndex() + " of " + lastIndex);
                }
                clockNs += STEP_NS;
                engine.doWork();
            }
            final List<String> warnings = new ArrayList<>();
            EngineAccess.log(engine).recovery().warnings().forEach(warning -> warnings.add(warning.toString()));
            // Damage in a file of pages is found only by a reader that needs those pages. Any other shows when the snapshot is opened.
            engine.warnings().stream().filter(warning -> Character.isDigit(warning.charAt(0))).limit(1)
                .filter(warning -> !warning.contains("/" + PageFile.FILE_NAME + " "))
                .forEach(warning -> warnings.add(warning.split("[/: ]")[0]));
            return new Outcome(Rows.copyOf(engine).withoutExpiring(),
                copyWarnings == null ? warnings : Stream.concat(copyWarnings.stream(), engine.warnings().stream()).toList(), null);
        }
    }

    /** With the run's small cache, pages are read on demand. A long log does not fit into it, so a sound directory gets a large one. */
    private Outcome readOnly(final StorageIo io, final boolean isSound) {
        final boolean isSmall = mix.cachePagesOf(0) > 0 && !isSound && random.nextBoolean();
        final EffectiveConfiguration configuration = EffectiveConfiguration.builder()
            .set("state.page.size", DrawnSettings.draw(mix).values().getOrDefault("state.page.size", "" + PageDamage.PAGE_BYTES))
            .set("state.cache.size", isSmall ? "" + mix.cachePagesOf(0) * PageDamage.PAGE_BYTES : "64m").conclude();
        final List<String> warnings = new ArrayList<>();
        try (ReadOnlyNode node = ReadOnlyNode.open(DATA, configuration, io, this::epochMs, false); Version version = node.open(0)) {
            node.onWarning(warnings::add);
            return new Outcome(Rows.copyOf(version).withoutExpiring(), warnings, null);
        }
    }

    private Outcome backUpAndRestore(final StorageIo io) {
        final Backup backup = EngineAccess.backup(io, BackupImage.DIRECTORY, this::epochMs, () -> random.nextLong(1, Long.MAX_VALUE));
        backup.take(DATA);
        try {
            backup.restore(context(io, COPY));
            return open(io, COPY, backup.report().warnings());
        } catch (final RuntimeException ex) {
            throw new AssertionError("backup cannot be restored: " + ex.getMessage(), ex);
        }
    }

    private Outcome checkpoint(final StorageIo io) {
        return open(io, COPY, new Checkpoint(COPY).take(context(io, DATA)).warnings());
    }
}

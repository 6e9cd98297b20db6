package io.cairn.engine.node.backup.retention;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupFiles;
import io.cairn.engine.node.backup.BackupLock;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.StorageIo;
import org.agrona.collections.MutableLong;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Reads every byte of a backup's snapshots and log. It needs no source. Not thread-safe. */
public final class BackupVerifier {
    private final BackupOptions options;

    public BackupVerifier(final BackupOptions options) {
        this.options = options;
    }

    /** Returns one line for each damaged file and each lost restore point. */
    public List<String> verifyAll() {
        final DirectoryLock lock = BackupLock.forReader(options.io(), options.directory());
        try (lock) {
            final BackupCatalog catalog = options.catalog();
            final List<String> lines = new ArrayList<>();
            final List<SnapshotFinding> lost = check(catalog, catalog.archive().list(), (manifest, pace) -> findDamage(manifest, pace, lines::add));
            Stream.concat(catalog.archive().findings().stream(), lost.stream()).forEach(finding -> lines.add(options.directory() + ": " + finding));
            lines.addAll(catalog.verifyLog());
            return lines;
        }
    }

    /** Repairs what parity can, and sets the other damaged files aside. Returns one line for each. The caller holds the writer's lock. */
    public List<String> repair() {
        final List<String> lines = new ArrayList<>();
        repair(new BackupFiles(options.io(), options.directory(), options.throttle()), lines::add, what -> lines.add("set aside: " + what));
        return lines;
    }

    /** Each step is an atomic rename, and the catalogue stays as it is, so a crash hides no loss. */
    public void repair(final BackupFiles files, final Consumer<String> onRepaired, final Consumer<Object> onSetAside) {
        final StorageIo io = options.io();
        final Path dir = options.directory();
        final BackupCatalog catalog = options.catalog();
        final List<SnapshotFinding> snapshots =
            check(catalog, catalog.archive().list(), (manifest, pace) -> SnapshotCopy.repair(io, dir, manifest, pace, onRepaired));
        final List<Path> log = catalog.log().verify(0);
        synchronized (files) {
            for (final SnapshotFinding finding : snapshots) {
                final String error = new SnapshotCopy.Removal(io, io::delete, dir).quarantine(finding.snapshot());
                if (error != null) {
                    throw new EngineException(dir + ": " + finding + "; " + error);
                }
                onSetAside.accept(finding);
            }
            for (final Path file : log.stream().filter(io::exists).toList()) {
                files.log().quarantine(file);
                onSetAside.accept(file);
            }
            files.watch().remove(dir);
            files.watch().watch(new BackupCatalog(io, dir, files.log()));
        }
    }

    /** Returns why the newest state cannot be restored, or null if it can. */
    String verifyNewest() {
        final BackupCatalog catalog = options.catalog();
        if (catalog.snapshots().isEmpty()) {
            return "there is no snapshot that can be restored";
        }
        final SnapshotManifest newest = catalog.snapshots().lastEntry().getValue();
        catalog.log().verify(newest.index());
        return check(catalog, List.of(newest), (manifest, pace) -> findDamage(manifest, pace, options.onWarning())).stream()
            .map(String::valueOf).findFirst().orElseGet(catalog::incompleteReason);
    }

    private List<SnapshotFinding> findDamage(final SnapshotManifest manifest, final ReadPace pace, final Consumer<String> onRepairable) {
        return new SnapshotVerifier(options.io(), pace).findDamage(options.directory(), manifest.name(),
            finding -> onRepairable.accept(options.directory() + ": " + finding + "; it can be restored, but check the disk and repair it"));
    }

    private interface Check {
        List<SnapshotFinding> run(SnapshotManifest manifest, ReadPace pace);
    }

    private List<SnapshotFinding> check(final BackupCatalog catalog, final List<SnapshotManifest> tops, final Check check) {
        return tops.stream().flatMap(top -> catalog.archive().chain(top.name()).stream()).distinct()
            .flatMap(manifest -> check(manifest, check).stream().limit(1)).toList();
    }

    private List<SnapshotFinding> check(final SnapshotManifest manifest, final Check check) {
        final MutableLong readBytes = new MutableLong();
        final ReadPace pace = bytes -> {
            options.progress().onVerified(manifest.name(), Math.min(readBytes.addAndGet(bytes), manifest.lengthBytes()), manifest.lengthBytes());
            options.throttle().onRead(bytes);
        };
        final List<SnapshotFinding> findings = check.run(manifest, pace);
        if (Thread.currentThread().isInterrupted()) {
            throw new EngineException(options.directory() + ": the verification was interrupted; run it again");
        }
        return findings;
    }
}

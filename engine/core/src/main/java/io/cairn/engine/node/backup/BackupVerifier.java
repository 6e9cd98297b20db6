package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.snapshot.ReadPace;
import io.cairn.snapshot.SnapshotFinding;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotVerifier;
import io.cairn.wal.io.DirectoryLock;
import org.agrona.collections.MutableLong;

import java.util.List;
import java.util.stream.Stream;

/** Reads every byte of a backup's snapshots and log. It changes nothing, and needs no source. Not thread-safe. */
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
            final Stream<SnapshotFinding> findings = Stream.concat(catalog.archive().findings().stream(), damagedSnapshots(catalog).stream());
            return Stream.concat(findings.map(finding -> options.directory() + ": " + finding), catalog.verifyLog().stream()).toList();
        }
    }

    /** Returns the first finding in each damaged snapshot or part that a restore could read. */
    List<SnapshotFinding> damagedSnapshots(final BackupCatalog catalog) {
        return findDamage(catalog, catalog.archive().list());
    }

    /** Returns why the newest state cannot be restored, or null if it can. */
    String verifyNewest() {
        final BackupCatalog catalog = options.catalog();
        if (catalog.snapshots().isEmpty()) {
            return "there is no snapshot that can be restored";
        }
        final SnapshotManifest newest = catalog.snapshots().lastEntry().getValue();
        catalog.log().verify(newest.index());
        return findDamage(catalog, List.of(newest)).stream().map(String::valueOf).findFirst().orElseGet(catalog::incompleteReason);
    }

    private List<SnapshotFinding> findDamage(final BackupCatalog catalog, final List<SnapshotManifest> tops) {
        return tops.stream().flatMap(top -> catalog.archive().chain(top.name()).stream()).distinct()
            .flatMap(manifest -> findDamage(manifest).stream().limit(1)).toList();
    }

    private List<SnapshotFinding> findDamage(final SnapshotManifest manifest) {
        final MutableLong readBytes = new MutableLong();
        final ReadPace pace = bytes -> {
            options.progress().onVerified(manifest.name(), Math.min(readBytes.addAndGet(bytes), manifest.lengthBytes()), manifest.lengthBytes());
            options.throttle().onRead(bytes);
        };
        final List<SnapshotFinding> findings = new SnapshotVerifier(options.io(), pace).findDamage(options.directory(), manifest.name());
        if (Thread.currentThread().isInterrupted()) {
            throw new EngineException(options.directory() + ": the verification was interrupted; run it again");
        }
        return findings;
    }
}

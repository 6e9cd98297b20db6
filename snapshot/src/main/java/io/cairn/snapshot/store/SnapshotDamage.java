package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotCatalog;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.chain.ChainElement;
import io.cairn.snapshot.chain.PageCheck;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.parity.Repair;
import io.cairn.wal.io.StorageException;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Handles damaged snapshots and reports the background failures of a {@link SnapshotStore}. Corrupt bytes, a missing file and a persistent read error
 * count as damage. Any other error is thrown as a {@link StorageException} and changes nothing.
 *
 * <p>Runs on the store's thread. Any thread may read the counters.
 */
public final class SnapshotDamage {
    /** Attempts, paced by the caller, to verify a chain that was found damaged, and to return it to its store. Runs on the store's thread. */
    public interface Recheck extends AutoCloseable {
        /** The state of an attempt. */
        enum Outcome {
            READING, FAILED, INTACT
        }

        /** Does one slice of an attempt. After a failure or an exception, the next call begins another. */
        Outcome doWork();

        /** Ends the current attempt, and closes its files. */
        @Override
        void close();
    }

    private static final long CLOSING_BYTES_MAX = 512L << 20;

    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final SnapshotUpkeep maintenance;
    private final MissingFiles missing;

    SnapshotDamage(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotUpkeep maintenance, final MissingFiles missing) {
        this.missing = missing;
        this.context = context;
        this.inventory = inventory;
        this.maintenance = maintenance;
    }

    List<SnapshotFinding> verify(final SnapshotManifest manifest) {
        final List<SnapshotFinding> found =
            new ArrayList<>(new SnapshotVerifier(context.storageIo()).findDamage(context.dir(), new Findings(manifest.name(), context.repairs)));
        if (!found.isEmpty() && inventory.catalog.get(manifest.name()) != null) {
            maintenance.cancelRewrite();
            inventory.rejectAndQuarantine(List.of(manifest.name()), found);
        }
        return found;
    }

    boolean isIntact(final SnapshotManifest manifest) {
        final List<SnapshotManifest> chain = inventory.catalog.chain(manifest);
        boolean isIntact = chain != null;
        for (int i = 0; isIntact && i < chain.size(); i++) {
            final List<SnapshotFinding> found = verify(chain.get(i));
            found.stream().limit(1).forEach(inventory::report);
            isIntact = found.isEmpty();
        }
        return isIntact;
    }

    List<SnapshotFinding> quarantineConfirmed(final List<SnapshotFinding> found) {
        try {
            found.stream().filter(this::isConfirmed).forEach(this::quarantine);
        } catch (final StorageException e) {
            inventory.reportError("a page cannot be read now: " + e.getMessage());
        }
        return found;
    }

    void quarantine(final SnapshotFinding finding) {
        if (inventory.catalog.get(finding.snapshot()) != null) {
            maintenance.cancelRewrite();
            inventory.rejectAndQuarantine(List.of(finding.snapshot()), new ArrayList<>(List.of(finding)));
        }
        inventory.quarantineRejected(-1);
    }

    /**
     * Sets the listeners for problems that the store's methods neither return nor throw.
     *
     * @param onDamage receives damage found by cleaning, {@link SnapshotStore#restore} or {@link SnapshotStore#isIntact}.
     * @param onError receives failed compactions, deletions and renames, starting with the most recent failure before this call.
     */
    public void reportTo(final Consumer<SnapshotFinding> onDamage, final Consumer<String> onError) {
        inventory.reportTo(onDamage, onError);
    }

    /**
     * Sets the listeners for the use of parity.
     *
     * @param onRepair receives each damaged file that reads have repaired, once.
     * @param onNotice receives a line when a file is replaced or cannot be, and when an inherited fallback is given up.
     */
    public void reportRepairsTo(final Consumer<SnapshotFinding> onRepair, final Consumer<String> onNotice) {
        maintenance.scrub.onRepair = onRepair;
        maintenance.scrub.onNotice = onNotice;
    }

    /** Has the scrub keep a snapshot whose damage beyond repair affects no live data, if there is no fallback. The listener must then compact. */
    public void reportDeadDataTo(final Consumer<SnapshotFinding> listener) {
        maintenance.scrub.onDeadDataDamaged = listener;
    }

    /** Has {@link SnapshotStore#doWork} verify every snapshot and its parity, a slice at a time, and replace the files that are damaged. */
    public void scrub() {
        maintenance.scrub.requestAll();
    }

    /** Returns true while snapshots are being verified or repaired. */
    public boolean isScrubbing() {
        return maintenance.scrub.isBusy();
    }

    /** Has the scrub check a snapshot next, because a reader has met damage in it. Only that check decides what happens. Thread-safe. */
    public void suspect(final String name) {
        maintenance.scrub.suspect(name);
    }

    /** Returns true until every suspected or damaged snapshot has been checked, and set aside if it is beyond repair. Thread-safe. */
    public boolean hasSuspects() {
        return maintenance.scrub.hasSuspects() || maintenance.hasUnhandledDamage();
    }

    /** Does one slice of that work without the rate limit. Must not be called while a snapshot is being written or received. */
    public void checkSuspects() {
        maintenance.quarantineDamaged();
        maintenance.scrub.checkSuspect();
    }

    /** Returns the bytes that checks and repairs have read since the store was opened. Thread-safe. */
    public long scrubbedBytes() {
        return maintenance.scrub.bytesRead();
    }

    /** Returns true if a published snapshot lacks a file. On another thread than the store's, retention may just have deleted it. Thread-safe. */
    public boolean hasMissingFiles() {
        return missing.isAny();
    }

    /**
     * Writes again the files that another program has deleted, and reports as damaged the snapshots for which it cannot.
     *
     * @param maySetAside false while a snapshot is being written or received.
     * @return false if a snapshot has yet to be set aside.
     */
    public boolean replaceMissingFiles(final boolean maySetAside) {
        return missing.replace(maySetAside);
    }

    /** Replaces the files that reads have repaired, as far as that takes about a second. Call it before an orderly close. */
    public void finishRepairs() {
        maintenance.scrub.takeRepairs();
        long leftBytes = CLOSING_BYTES_MAX;
        for (final String name : context.repairs.pending().stream().map(Repair::snapshot).distinct().toList()) {
            leftBytes -= maintenance.scrub.repairNow(name, leftBytes);
        }
    }

    /**
     * Rereads a page that the page cache failed to read, to distinguish damage from a transient error.
     *
     * @param finding a result of {@link SnapshotStore#takeDamage}.
     * @return true if the snapshot is damaged; false if the page is intact, or the snapshot was deleted or never published.
     * @throws StorageException if the read fails with an error that may be transient.
     */
    public boolean isConfirmed(final SnapshotFinding finding) {
        final SnapshotManifest manifest = inventory.catalog.get(finding.snapshot());
        if (manifest == null) {
            return inventory.isKnownDamaged(finding.snapshot());
        }
        final Findings findings = new Findings(manifest.name(), context.repairs);
        try (ChainElement element = ChainElement.open(context.storageIo(), context.dir().resolve(manifest.name()), manifest.layout(), findings)) {
            if (element != null) {
                PageCheck.checkPage(element, finding.page());
            }
        }
        return !findings.isEmpty();
    }

    /**
     * Reinstates the snapshots that an earlier run quarantined, if they now verify completely. Call it before writing the first snapshot, and restore
     * again if it returns any. A snapshot that cannot be read or renamed stays quarantined.
     *
     * <p>Crash safety: each base is renamed durably before its incremental snapshots, so every step leaves complete chains and the next call
     * continues.
     *
     * @param fits tests whether a snapshot matches the caller's history, which may have diverged since the quarantine.
     * @return the names of the reinstated snapshots, oldest first.
     */
    public List<String> takeBack(final Predicate<SnapshotManifest> fits) {
        final SnapshotCatalog trial = new SnapshotCatalog();
        inventory.catalog.withParts().forEach(trial::add);
        final List<SnapshotManifest> intact = new ArrayList<>();
        for (final String aside : inventory.damagedAtOpen) {
            final String name = aside.substring(0, aside.length() - SnapshotNames.DAMAGED.length());
            try {
                final SnapshotManifest manifest = inventory.directory.isInUse(name) ? null : readIfIntact(name, context.dir().resolve(aside), fits);
                if (manifest != null) {
                    intact.add(manifest);
                    trial.add(manifest);
                }
            } catch (final StorageException | SnapshotException e) {
                inventory.reportError("the snapshot " + aside + " could not be checked, and stays set aside until the next start: " + e.getMessage());
            }
        }
        final Set<SnapshotManifest> needed = new HashSet<>();
        trial.all().forEach(restorable -> needed.addAll(trial.chain(restorable)));
        final List<String> taken = new ArrayList<>();
        try {
            for (final SnapshotManifest manifest : intact.stream().filter(needed::contains).toList()) {
                inventory.reinstate(manifest, true);
                taken.add(manifest.name());
            }
        } catch (final StorageException e) {
            inventory.reportError("an intact snapshot stays set aside until the next start: " + e.getMessage());
        }
        inventory.damagedAtOpen.clear();
        return taken;
    }

    /** Begins to do for a running store what {@link #takeBack} does at a start, for the newest chain that {@code fits}. */
    public Recheck recheck(final Predicate<SnapshotManifest> fits) {
        return new ChainRecheck(context, inventory, manifest -> isOwn(manifest) && fits.test(manifest));
    }

    private boolean isOwn(final SnapshotManifest manifest) {
        return (context.anyCluster() || manifest.clusterId() == context.clusterId()) && manifest.machineName().equals(context.machineName());
    }

    private SnapshotManifest readIfIntact(final String name, final Path dir, final Predicate<SnapshotManifest> fits) {
        final Findings findings = new Findings(name, repair -> { });
        final SnapshotManifest manifest = SnapshotVerifier.readManifest(context.storageIo(), dir, findings);
        if (manifest == null || !fits.test(manifest) || !isOwn(manifest)) {
            return null;
        }
        new SnapshotVerifier(context.storageIo()).checkFiles(context.dir(), dir, manifest, findings, true);
        return findings.isEmpty() ? manifest : null;
    }

    /** Returns how many snapshots were found damaged since the store was opened, including their dependants. Thread-safe. */
    public long damagedCount() {
        return inventory.damagedCount();
    }

    /** Returns how many compaction steps have failed since the store was opened. Thread-safe. */
    public long failedMergeCount() {
        return inventory.failedMergeCount();
    }

    /** Returns how many deletions of snapshots or their files have failed since the store was opened. Thread-safe. */
    public long failedRemovalCount() {
        return inventory.failedRemovalCount();
    }
}

package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.DamagedChainException;
import io.cairn.snapshot.catalog.Repairs;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotRepair;
import io.cairn.snapshot.chain.ChainReader;
import io.cairn.snapshot.chain.SnapshotChain;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.snapshot.parity.Repair;
import io.cairn.wal.io.StorageException;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Decides which of a store's snapshots is {@linkplain SnapshotRepair checked and repaired} next: those that a reader suspects or had to repair, those
 * that had no parity when the store was opened, and all on request. Work that cannot be finished is tried again after a growing pause. Nothing is
 * stored about it, so after a crash a read or the next pass finds the damage again. Runs on the store's thread, unless a method says otherwise.
 */
final class SnapshotScrub implements SnapshotRepair.Owner {
    /** Nobody waits for this work, so it gets only a share of the rate of snapshots. */
    private static final int RATE_DIVISOR = 2;
    private static final long RETRY_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long RETRY_MAX_NS = TimeUnit.HOURS.toNanos(1);

    Consumer<SnapshotFinding> onRepair = finding -> { };
    /** Null unless the store's owner can compact. */
    Consumer<SnapshotFinding> onDeadDataDamaged;
    Consumer<String> onNotice = text -> { };
    Consumer<String> onPageFileReplaced = snapshot -> { };

    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final ScratchSpace space;
    private final Consumer<DamagedChainException> onLoss;
    private final Pacer rate;
    private final Deque<String> queue = new ArrayDeque<>();
    private final Set<String> postponed = new TreeSet<>();
    /** The snapshots whose required check has not ended with intact parity, and those of them that are not verified either. */
    private final Set<String> unprotected = new HashSet<>();
    private final Set<String> unverified = new HashSet<>();
    /** Any thread adds to it. A name stays until a check that began after its report has a verdict, and a loss has been passed on. */
    private final NavigableSet<String> suspects = new ConcurrentSkipListSet<>();
    private SnapshotRepair current;
    /** True while {@link #current} is such a check. */
    private boolean isCheckingSuspect;
    private volatile long bytesRead;
    private long nowNs;
    private long postponedNs;
    private long retryNs = RETRY_MIN_NS;

    SnapshotScrub(
        final SnapshotContext context, final SnapshotInventory inventory, final ScratchSpace space, final Consumer<DamagedChainException> onLoss) {
        this.context = context;
        this.inventory = inventory;
        this.space = space;
        this.onLoss = onLoss;
        rate = new Pacer(context.rateBytesPerSecond() / RATE_DIVISOR, null, System::nanoTime);
    }

    /** Queues the snapshots without parity, newest first. */
    void onOpened() {
        for (final SnapshotManifest manifest : inventory.catalog.withParts()) {
            if (!context.storageIo().exists(context.dir().resolve(manifest.name()).resolve(ParityLayout.FILE_NAME))) {
                requireCheck(manifest);
            }
        }
    }

    /** Puts a snapshot first, and counts it as neither verified nor protected until it is checked. */
    void requireCheck(final SnapshotManifest manifest) {
        unprotected.add(manifest.name());
        unverified.add(manifest.name());
        queue.remove(manifest.name());
        queue.addFirst(manifest.name());
    }

    /** Returns false if a required check has not yet left the snapshot intact and with parity. */
    boolean isProtected(final SnapshotManifest manifest) {
        return !unprotected.contains(manifest.name());
    }

    boolean isVerified(final SnapshotManifest manifest) {
        return !unverified.contains(manifest.name());
    }

    void requestAll() {
        inventory.catalog.withParts().stream().map(SnapshotManifest::name).filter(name -> !queue.contains(name)).forEach(queue::add);
    }

    /** Has a snapshot checked next, if it is published. Thread-safe. */
    void suspect(final String name) {
        if (inventory.published().stream().anyMatch(manifest -> manifest.name().equals(name))) {
            inventory.verified.forget(name);
            suspects.add(name);
        }
    }

    /** Thread-safe. */
    boolean hasSuspects() {
        return !suspects.isEmpty();
    }

    /** Thread-safe. */
    long bytesRead() {
        return bytesRead;
    }

    /** Checks one slice of a suspect, ahead of other work and without a pause. */
    void checkSuspect() {
        if (isCheckingSuspect) {
            step();
        } else if (hasSuspects()) {
            interrupt();
            begin(suspects.first());
        }
    }

    boolean isBusy() {
        return current != null || !queue.isEmpty() || hasSuspects();
    }

    boolean isRepairing() {
        return current != null;
    }

    long temporaryBytes() {
        return current == null ? 0 : current.temporaryBytes();
    }

    /** Reports the repairs that reads have made, and puts their snapshots first. */
    void takeRepairs() {
        for (Repair repair = context.repairs.takeUnreported(); repair != null; repair = context.repairs.takeUnreported()) {
            inventory.verified.forget(repair.snapshot());
            onRepair.accept(Repairs.describe(repair));
            queue.remove(repair.snapshot());
            queue.addFirst(repair.snapshot());
        }
    }

    /** Does one slice of work, and returns 0 if there is none now. */
    int doWork(final long timeNs) {
        nowNs = timeNs;
        takeRepairs();
        if (!postponed.isEmpty() && Math.abs(nowNs - postponedNs) >= retryNs) {
            queue.addAll(postponed);
            postponed.clear();
            retryNs = Math.min(RETRY_MAX_NS, 2 * retryNs);
        }
        if (!isBusy() || !rate.allows(nowNs)) {
            return 0;
        }
        final long before = bytesRead;
        if (current == null) {
            begin(hasSuspects() ? suspects.first() : queue.remove());
        } else {
            step();
        }
        rate.recordBytesWithCredit(bytesRead - before, nowNs);
        return 1;
    }

    /** Checks and repairs a snapshot without a pause, unless that has just failed. Stops after {@code bytesMax}, and returns the bytes read. */
    long repairNow(final String name, final long bytesMax) {
        final long before = bytesRead;
        if (!isRepairing(name) && !postponed.contains(name)) {
            interrupt();
            queue.remove(name);
            begin(name);
        }
        while (isRepairing(name) && bytesRead - before < bytesMax) {
            step();
        }
        return bytesRead - before;
    }

    boolean isRepairing(final String name) {
        return current != null && current.manifest.name().equals(name);
    }

    private void begin(final String name) {
        final SnapshotManifest manifest = inventory.catalog.get(name);
        if (manifest == null) {
            context.repairs.forget(name);
            suspects.remove(name);
        } else {
            isCheckingSuspect = suspects.contains(name);
            current = new SnapshotRepair(context, manifest, this);
        }
    }

    private void step() {
        final String name = current.manifest.name();
        if (inventory.catalog.get(name) != current.manifest) {
            interrupt();
            return;
        }
        final boolean isSuspect = isCheckingSuspect;
        try {
            final SnapshotRepair.Outcome outcome = current.doWork();
            if (outcome != null) {
                onOutcome(name, outcome);
                end();
            }
        } catch (final StorageException | SnapshotException e) {
            inventory.reportError("the snapshot " + name + " cannot be verified now: " + e.getMessage());
            postpone(name);
            end();
        }
        final boolean hasVerdict = current == null || current.isReadable();
        if (isSuspect && hasVerdict) {
            isCheckingSuspect = false;
            suspects.remove(name);
        }
    }

    private void onOutcome(final String name, final SnapshotRepair.Outcome outcome) {
        if (outcome == SnapshotRepair.Outcome.LOST) {
            if (onDeadDataDamaged != null && isOnlyDeadDataDamaged()) {
                unverified.remove(name);
                onDeadDataDamaged.accept(current.findings().get(0));
            } else {
                onLoss.accept(new DamagedChainException(current.findings(), null));
            }
            return;
        }
        unverified.remove(name);
        if (outcome == SnapshotRepair.Outcome.READABLE) {
            onNotice.accept("the snapshot " + name + " can be read, but its parity or a repaired file could not be written; " +
                "check the disk and its free space");
            postpone(name);
        } else {
            unprotected.remove(name);
            if (postponed.isEmpty() && queue.isEmpty()) {
                retryNs = RETRY_MIN_NS;
            }
        }
    }

    /**
     * Returns true if the only chain can read all that it needs from the damaged snapshot. Cleaning then removes the damage, whereas setting the
     * snapshot aside would leave nothing to restore until a whole copy of the state has found room.
     */
    private boolean isOnlyDeadDataDamaged() {
        final SnapshotManifest newest = inventory.catalog.newest();
        final int depth = newest == null ? -1 : inventory.catalog.chain(newest).indexOf(current.manifest);
        if (depth <= 0 || inventory.hasFallback() || current.findings().get(0).file().equals(SnapshotManifest.FILE_NAME)) {
            return false;
        }
        try (SnapshotChain chain = SnapshotReader.open(context, inventory.catalog.chain(newest))) {
            if (chain.isValid()) {
                new ChainReader(newest.pages().pageSize(), (pageId, address) -> { }, 1, this::onRead).readPages(chain.elements().get(depth));
            }
            return chain.isValid();
        }
    }

    private void postpone(final String name) {
        postponed.add(name);
        postponedNs = nowNs;
    }

    /** Closes the files of the work in progress and frees its disk space. It starts over later. */
    void interrupt() {
        if (current != null) {
            queue.addFirst(current.manifest.name());
            end();
        }
    }

    private void end() {
        current.close();
        current = null;
        isCheckingSuspect = false;
        inventory.leftovers.requestScan();
    }

    @Override
    public void onRead(final long bytes) {
        bytesRead += bytes;
    }

    @Override
    public long availableBytes() {
        return space.availableBytes();
    }

    @Override
    public void onReplaced(final String snapshot, final String file, final long lengthBytes) {
        space.onWritten(lengthBytes);
        onNotice.accept(file.equals(ParityLayout.FILE_NAME) ? "verified the snapshot " + snapshot + " and wrote its parity" :
            "replaced " + snapshot + '/' + file + " with a repaired copy");
        if (file.equals(PageFile.FILE_NAME)) {
            onPageFileReplaced.accept(snapshot);
        }
    }
}

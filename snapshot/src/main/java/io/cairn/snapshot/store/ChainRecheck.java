package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotCheck;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.format.Findings;
import org.agrona.CloseHelper;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Reads a chain that was found damaged again, a slice at a time, and reinstates it once every byte has been verified. An attempt continues at the
 * page where the last one failed, so lasting damage costs only a few reads each time.
 *
 * <p>Crash safety: it changes the disk only as {@link SnapshotDamage#takeBack} does, so the next start continues. Runs on the store's thread.
 */
final class ChainRecheck implements SnapshotDamage.Recheck {
    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final Predicate<SnapshotManifest> fits;
    private final Set<String> verified = new HashSet<>();
    private final Map<String, Integer> failedPages = new HashMap<>();
    /** The snapshots on disk when the attempt began, and the chain that it has chosen. Null between attempts. */
    private DamagedChains stored;
    private List<SnapshotManifest> chain;
    /** The check of one snapshot and its findings. Null between snapshots. */
    private SnapshotCheck check;
    private Findings findings;

    ChainRecheck(final SnapshotContext context, final SnapshotInventory inventory, final Predicate<SnapshotManifest> fits) {
        this.context = context;
        this.inventory = inventory;
        this.fits = fits;
    }

    @Override
    public Outcome doWork() {
        Outcome outcome = Outcome.FAILED;
        try {
            outcome = chain == null ? chooseChain() : check == null ? beginSnapshot() : checkSlice();
            return outcome;
        } finally {
            if (outcome != Outcome.READING) {
                close();
            }
        }
    }

    private Outcome chooseChain() {
        stored = new DamagedChains(context);
        chain = stored.newestFirst().stream().filter(fits).map(stored::chain).filter(Objects::nonNull).findFirst().orElse(null);
        return chain == null ? Outcome.FAILED : Outcome.READING;
    }

    private Outcome beginSnapshot() {
        final SnapshotManifest next = chain.stream().filter(manifest -> !verified.contains(manifest.name())).findFirst().orElse(null);
        if (next == null) {
            return reinstate();
        }
        findings = new Findings(next.name(), repair -> { });
        check = new SnapshotCheck(
            context.storageIo(), stored.directory(next), next, findings, ReadPace.NONE, failedPages.getOrDefault(next.name(), -1));
        return Outcome.READING;
    }

    private Outcome checkSlice() {
        final boolean hasMore = findings.isEmpty() && check.checkSlice();
        if (!findings.isEmpty()) {
            failedPages.put(findings.snapshot(), findings.list().get(0).page());
            return Outcome.FAILED;
        }
        if (!hasMore) {
            verified.add(findings.snapshot());
            check.close();
            check = null;
        }
        return Outcome.READING;
    }

    private Outcome reinstate() {
        // The store may have renamed or deleted a directory, or compacted its log, since the attempt began.
        if (!fits.test(chain.get(0)) || !chain.stream().map(stored::directory).allMatch(context.storageIo()::exists)) {
            return Outcome.FAILED;
        }
        for (int i = chain.size() - 1; i >= 0; i--) {
            final SnapshotManifest manifest = chain.get(i);
            if (inventory.catalog.get(manifest.name()) == null) {
                inventory.reinstate(manifest, !stored.directory(manifest).endsWith(manifest.name()));
            }
        }
        verified.clear();
        failedPages.clear();
        return Outcome.INTACT;
    }

    @Override
    public void close() {
        CloseHelper.close(check);
        check = null;
        chain = null;
        stored = null;
    }
}

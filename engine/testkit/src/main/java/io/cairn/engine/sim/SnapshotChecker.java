package io.cairn.engine.sim;

import io.cairn.engine.sim.StoredSnapshots.Element;
import io.cairn.engine.sim.StoredSnapshots.StoredPage;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Verifies the snapshots that a member has published. No other check would notice a corrupt snapshot, because the member recovers from it.
 * Single-threaded.
 */
final class SnapshotChecker {
    private final int id;
    private final Path dir;
    private final Coverage coverage;
    /** The content fingerprint of each snapshot directory that has passed verification, by name. */
    private Map<String, Long> verified = Map.of();

    SnapshotChecker(final int id, final Path dir, final Coverage coverage) {
        this.id = id;
        this.coverage = coverage;
        this.dir = dir;
    }

    /** Verifies all new or changed snapshots. The newest is always verified again, because its chain must still be complete. */
    void verify(final SimulatedStorageIo disk) {
        final SnapshotVerifier verifier = new SnapshotVerifier(disk);
        final List<String> names = verifier.names(dir);
        final Map<String, Long> present = new HashMap<>();
        names.forEach(name -> present.put(name, disk.fingerprint(dir.resolve(name))));
        for (final String name : names) {
            if (!present.get(name).equals(verified.get(name)) || name.equals(names.get(names.size() - 1))) {
                final List<SnapshotFinding> findings = verifier.verify(dir, name);
                if (!findings.isEmpty()) {
                    throw new AssertionError("member " + id + " has a damaged snapshot on an intact disk: " + findings.get(0));
                }
            }
        }
        if (!present.equals(verified)) {
            countShape(new StoredSnapshots(disk, dir));
        }
        verified = present;
    }

    private void countShape(final StoredSnapshots snapshots) {
        final List<Element> chain = snapshots.newestChain();
        if (chain.isEmpty()) {
            return;
        }
        final Element oldest = chain.get(chain.size() - 1);
        final List<StoredPage> pages = snapshots.pages(chain.get(0));
        coverage.add(Coverage.Event.STOP_WITH_COMPRESSED_PAGES, pages.stream().anyMatch(page -> page.encoding() == PageRecord.LZ4) ? 1 : 0);
        coverage.add(Coverage.Event.CHAIN_CLEANED, oldest.isIncremental() ? 1 : 0);
        if (chain.size() > 1) {
            // A page that cleaning copied has the same checksum as its original, whereas a modified page does not.
            final Set<Integer> checksums = pages.stream().map(StoredPage::checksum).collect(Collectors.toSet());
            final boolean hasCopies = snapshots.pages(oldest).stream().anyMatch(page -> checksums.contains(page.checksum()));
            coverage.add(Coverage.Event.FILE_CLEANED_IN_PART, hasCopies ? 1 : 0);
        }
    }

    /** Returns true if the state can be recovered without any file of the newest snapshot, given a log that starts at {@code firstIndex}. */
    boolean hasFallback(final SimulatedStorageIo disk, final long firstIndex) {
        if (firstIndex <= 1) {
            return true;
        }
        final StoredSnapshots snapshots = new StoredSnapshots(disk, dir);
        final List<Element> fallback = snapshots.newestChainWithout(snapshots.newestChain());
        return !fallback.isEmpty() && fallback.get(0).index() + 1 >= firstIndex;
    }
}

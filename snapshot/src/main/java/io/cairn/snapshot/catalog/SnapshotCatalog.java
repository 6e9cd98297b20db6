package io.cairn.snapshot.catalog;

import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotManifest.SnapshotBase;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The in-memory list of a store's published snapshots. Derives their chains, which ones to retain, and how far the log may be compacted. Does no I/O,
 * and runs on the Snapshotter.
 *
 * <p>A snapshot is <i>restorable</i> if its whole chain exists. From format 3 on, an old snapshot can lose the oldest files of its chain while newer
 * snapshots still need its pages. Such a snapshot is called a <i>part</i>, and is not considered damaged.
 */
public final class SnapshotCatalog {
    /** Chains longer than this are neither written nor read. */
    public static final int CHAIN_LENGTH_MAX = 1_000;

    private final TreeMap<String, Entry> entries = new TreeMap<>();
    /** Snapshots with an incomplete chain that were received from a peer before the newer snapshot that needs them. */
    private final Set<String> receivedParts = new HashSet<>();
    /** Caches each snapshot's chain by name; a null value means the chain is incomplete. Cleared by every change to the catalog. */
    private final Map<String, List<SnapshotManifest>> chains = new HashMap<>();
    private long changeCount;
    private long resolvedChangeCount = -1;
    private SnapshotManifest newest;
    private SnapshotManifest fallback;

    /** Returns a counter that increases whenever a snapshot is added or removed. */
    public long changeCount() {
        return changeCount;
    }

    public int size() {
        return entries.size();
    }

    public void add(final SnapshotManifest manifest) {
        changeCount++;
        chains.clear();
        entries.put(manifest.name(), new Entry(manifest, ManifestText.checksum(manifest)));
    }

    public void markReceivedPart(final String name) {
        receivedParts.add(name);
    }

    public void remove(final String name) {
        changeCount++;
        chains.clear();
        entries.remove(name);
        receivedParts.remove(name);
    }

    public SnapshotManifest get(final String name) {
        final Entry entry = entries.get(name);
        return entry == null ? null : entry.manifest;
    }

    /** Returns the restorable snapshots, oldest first. Names sort by log index. */
    public List<SnapshotManifest> all() {
        return new ArrayList<>(withParts().stream().filter(manifest -> chain(manifest) != null).toList());
    }

    /** Returns all snapshots, restorable or not, oldest first. */
    public List<SnapshotManifest> withParts() {
        return entries.values().stream().map(Entry::manifest).toList();
    }

    /** Returns the newest restorable snapshot, or null. */
    public SnapshotManifest newest() {
        resolve();
        return newest;
    }

    /** Returns the newest snapshot that shares no file with the newest one, or null. No damage to the newest chain can affect it. */
    public SnapshotManifest fallback() {
        resolve();
        return fallback;
    }

    private void resolve() {
        if (resolvedChangeCount == changeCount) {
            return;
        }
        resolvedChangeCount = changeCount;
        newest = null;
        fallback = null;
        for (final Entry entry : entries.descendingMap().values()) {
            final List<SnapshotManifest> chain = chain(entry.manifest);
            if (chain != null && newest == null) {
                newest = entry.manifest;
            } else if (chain != null && areDisjoint(chain(newest), chain)) {
                fallback = entry.manifest;
                return;
            }
        }
    }

    /** Returns an unmodifiable list of a snapshot and the older ones that it needs, newest first, or null if one of them is missing. */
    public List<SnapshotManifest> chain(final SnapshotManifest top) {
        if (get(top.name()) != top) {
            return resolveChain(top);
        }
        if (!chains.containsKey(top.name())) {
            chains.put(top.name(), resolveChain(top));
        }
        return chains.get(top.name());
    }

    private List<SnapshotManifest> resolveChain(final SnapshotManifest top) {
        final List<SnapshotManifest> chain = new ArrayList<>();
        SnapshotManifest element = top;
        chain.add(element);
        while (element.isIncremental() && !element.name().equals(top.oldest())) {
            element = base(element);
            if (element == null || chain.size() > CHAIN_LENGTH_MAX) {
                return null;
            }
            chain.add(element);
        }
        return Collections.unmodifiableList(chain);
    }

    /** Returns the names of a snapshot and of all its bases that still exist, newest first. The list is empty if {@code top} is null. */
    public List<String> namesWithBases(final SnapshotManifest top) {
        return Stream.iterate(top, Objects::nonNull, each -> each.isIncremental() ? base(each) : null).map(SnapshotManifest::name).toList();
    }

    /** Returns the name of the first missing base in the chain of an unrestorable snapshot. */
    String missingBase(final SnapshotManifest top) {
        SnapshotManifest element = top;
        for (SnapshotManifest below = base(top); below != null && below.isIncremental(); below = base(below)) {
            element = below;
        }
        return element.base().orElseThrow().name();
    }

    /** Returns true if the snapshot's chain may legitimately be incomplete, because it only supplies pages to newer snapshots. */
    boolean isPart(final SnapshotManifest manifest) {
        final SnapshotManifest top = newest();
        if (receivedParts.contains(manifest.name())) {
            return true;
        }
        return top != null && top.layout().header().hasRecords() && manifest.name().compareTo(top.name()) < 0;
    }

    /** Returns the log index of the newest snapshot that does not depend on the named one, or 0 if there is none. */
    public long newestIndexWithout(final String name) {
        return all().stream().filter(manifest -> chain(manifest).stream().noneMatch(element -> element.name().equals(name)))
            .mapToLong(SnapshotManifest::index).max().orElse(0);
    }

    /**
     * Returns the base of an incremental snapshot, or the newest merged snapshot (format 2) that replaces that base. Returns null if neither exists.
     */
    public SnapshotManifest base(final SnapshotManifest increment) {
        final SnapshotBase base = increment.base().orElseThrow();
        if (base.name().compareTo(increment.name()) >= 0) {
            return null;
        }
        // A merged snapshot sorts after the one it replaces.
        for (final Entry entry : entries.subMap(base.name(), true, increment.name(), false).descendingMap().values()) {
            final SnapshotManifest below = entry.manifest;
            final boolean isNamed = below.name().equals(base.name()) && entry.checksum == base.manifestChecksum();
            final boolean isCandidate = isNamed || isReplacement(below, base);
            if (isCandidate && below.pages().epoch() == base.epoch() && below.pages().pageSize() == increment.pages().pageSize()) {
                return below;
            }
        }
        return null;
    }

    private static boolean isReplacement(final SnapshotManifest merged, final SnapshotBase base) {
        final SnapshotBase replaced = merged.replaced();
        return replaced != null && replaced.name().equals(base.name()) && replaced.manifestChecksum() == base.manifestChecksum();
    }

    private static boolean areDisjoint(final List<SnapshotManifest> chain, final List<SnapshotManifest> other) {
        if (!Collections.disjoint(chain, other)) {
            return false;
        }
        // A restore reads the state machine's files only from the newest snapshot of a chain, so only those are compared.
        return Collections.disjoint(linkedFiles(chain.get(0)), linkedFiles(other.get(0)));
    }

    private static Set<Long> linkedFiles(final SnapshotManifest manifest) {
        return manifest.files().stream().filter(SnapshotFile::linked).map(SnapshotCatalog::fileIdentity).collect(Collectors.toSet());
    }

    /** Hard-linked files with the same length and checksum are assumed to be the same file. */
    private static long fileIdentity(final SnapshotFile file) {
        return file.lengthBytes() * 31 ^ (long)file.checksum() << 32;
    }

    /** Returns the index below which the log may be compacted, or 0 if there is no fallback snapshot. */
    public long compactableIndex(final long trailingEntries) {
        return fallback() == null ? 0 : Math.max(0, fallback().index() - trailingEntries);
    }

    /**
     * Returns the snapshots that can be deleted while keeping the newest {@code retain} log indexes, all held snapshots and, optionally, the
     * fallback. Each is listed before its base. A fallback with the same log index as the newest snapshot counts towards {@code retain}.
     */
    public List<SnapshotManifest> deletable(final int retain, final boolean keepsFallback, final Collection<String> held) {
        final Set<String> kept = new HashSet<>(held);
        final SnapshotManifest top = newest();
        final List<SnapshotManifest> restorable = all();
        long lastIndex = -1;
        int count = keepsFallback && fallback != null && fallback.index() == top.index() ? 1 : 0;
        for (int i = restorable.size() - 1; i >= 0 && count < retain; i--) {
            if (restorable.get(i).index() != lastIndex) {
                lastIndex = restorable.get(i).index();
                count++;
                retainChain(restorable.get(i), kept);
            }
        }
        if (keepsFallback && top != null) {
            // Each snapshot of the newest chain will become the fallback later, so it must stay restorable.
            chain(top).forEach(element -> retainChain(element, kept));
            retainChain(fallback == null ? top : fallback, kept);
        }
        pendingBases().forEach(part -> kept.add(part.name()));
        return entries.descendingMap().values().stream().map(Entry::manifest).filter(manifest -> !kept.contains(manifest.name())).toList();
    }

    private void retainChain(final SnapshotManifest manifest, final Set<String> kept) {
        final List<SnapshotManifest> chain = chain(manifest);
        if (chain != null) {
            chain.forEach(element -> kept.add(element.name()));
        }
    }

    /** Returns, oldest first, the received bases of a snapshot that has not arrived yet. They are kept so that an interrupted transfer can resume. */
    public List<SnapshotManifest> pendingBases() {
        final Map<String, Entry> newer = newest() == null ? entries : entries.tailMap(newest().name(), false);
        return newer.values().stream().map(Entry::manifest).filter(manifest -> receivedParts.contains(manifest.name())).toList();
    }

    /** Returns the snapshots that should be restorable but whose base is missing or differs from the one they were built on. */
    public List<SnapshotManifest> withBrokenChain() {
        return withParts().stream().filter(manifest -> chain(manifest) == null && !isPart(manifest)).toList();
    }

    private record Entry(SnapshotManifest manifest, int checksum) {
    }
}

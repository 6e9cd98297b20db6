package io.cairn.snapshot;

import java.util.stream.Stream;

/**
 * Keeps the fallback of a store that an older release wrote without parity, until the newest chain is verified and has parity. On a volume that is
 * short of space, the chain is verified at once, and that is enough if its parity does not fit. Runs on the store's thread.
 *
 * <p>Crash safety: nothing is stored but the parity itself, which is published only after its snapshot was verified. So a start finds either a
 * snapshot of the chain without it, and the fallback and its log untouched, or a chain that no longer needs them.
 */
final class InheritedFallback {
    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final SnapshotScrub scrub;
    private boolean isKept;

    InheritedFallback(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotScrub scrub) {
        this.context = context;
        this.inventory = inventory;
        this.scrub = scrub;
    }

    void onOpened() {
        isKept = context.fallbackUntilProtected() && !context.fallback() && !newestChain().allMatch(scrub::isProtected);
        if (isKept) {
            context.fallback(true);
        }
    }

    /** Returns true if the fallback is given up now. Must not be called while a snapshot is being written. */
    boolean tryGiveUp(final boolean isShortOfSpace) {
        if (!isKept) {
            return false;
        }
        if (isShortOfSpace) {
            newestChain().filter(manifest -> !scrub.isVerified(manifest)).forEach(manifest -> scrub.mendNow(manifest.name(), Long.MAX_VALUE));
        }
        final boolean isProtected = newestChain().allMatch(scrub::isProtected);
        final boolean needsSpace = isShortOfSpace && newestChain().allMatch(scrub::isVerified);
        if (!isProtected && !needsSpace) {
            return false;
        }
        isKept = false;
        scrub.onNotice.accept("gave up the fallback snapshot, because the newest is verified and " +
            (isProtected ? "has parity" : "the volume is short of space") + "; set snapshot.fallback=auto to keep one");
        context.fallback(false);
        inventory.refresh();
        return true;
    }

    private Stream<SnapshotManifest> newestChain() {
        return Stream.ofNullable(inventory.catalog.newest()).flatMap(newest -> inventory.catalog.chain(newest).stream());
    }
}

package io.cairn.fsm.page;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * Holds retired pages until no readable root refers to them, and then returns them one at a time for reuse. Owned by the writer thread.
 *
 * <p>A page written in epoch b and retired in epoch d is reachable from the roots of epochs b to d - 1. It waits in a queue until none of those roots
 * can gain a new pin, which is when the newest root has epoch d or later. If none of them is pinned, the page is then free. Otherwise it moves to the
 * list of the newest pinned one, and is checked again when that root is unpinned.
 *
 * <p>A snapshot that pins an old root for a long time therefore does not retain pages that were written after it. Each page moves at most once per
 * pinned epoch.
 */
final class PageReclaimer {
    private final PageLists lists;
    private final Epochs epochs;
    /** The newest of the replaced roots that were still pinned when last checked. They form a list, so that adding one allocates nothing. */
    private Epochs.Epoch pinned;
    /** Where the last search of that list ended, which is usually near the next result. Null to begin at the newest. */
    private Epochs.Epoch lastFound;
    private int queueHead = NULL_PAGE;
    private int queueTail = NULL_PAGE;
    private int recheckHead = NULL_PAGE;
    private int count;

    PageReclaimer(final PageLists lists, final Epochs epochs) {
        this.lists = lists;
        this.epochs = epochs;
    }

    /** Returns the number of retired pages that have not been reclaimed yet. */
    int count() {
        return count;
    }

    void add(final int pageId) {
        lists.link(pageId, NULL_PAGE);
        if (queueTail == NULL_PAGE) {
            queueHead = pageId;
        } else {
            lists.link(queueTail, pageId);
        }
        queueTail = pageId;
        count++;
    }

    /**
     * Removes and returns a retired page that no reader can reach, or {@link PageArena#NULL_PAGE} if none is found.
     *
     * @param reclaimableEpoch the lowest epoch whose root can still gain a new pin.
     * @param steps the maximum number of pages to examine.
     */
    int take(final long reclaimableEpoch, final int steps) {
        dropUnpinned();
        for (int i = 0; i < steps; i++) {
            final int pageId = recheckHead != NULL_PAGE ? takeRecheck() : takeQueued(reclaimableEpoch);
            if (pageId == NULL_PAGE) {
                return NULL_PAGE;
            }
            final Epochs.Epoch holder = newestPinned(lists.birthEpoch(pageId), lists.deathEpoch(pageId) - 1);
            if (holder == null) {
                count--;
                return pageId;
            }
            deferUntilUnpinned(pageId, holder);
        }
        return NULL_PAGE;
    }

    /** Returns true if {@link #take} has at least one retired page to examine. */
    boolean hasCandidate(final long reclaimableEpoch) {
        dropUnpinned();
        return recheckHead != NULL_PAGE || queueHead != NULL_PAGE && lists.deathEpoch(queueHead) <= reclaimableEpoch;
    }

    /** Makes {@code root} the newest frozen root, or clears the newest root if it is null. The replaced root is tracked while it is pinned. */
    void publish(final FrozenRoot root, final int[] dropped) {
        final Epochs.Epoch replaced = epochs.publish(root, dropped);
        if (replaced != null) {
            track(replaced, replaced.root.epoch());
        }
    }

    /** Keeps the pages of an epoch while its root, which can gain no new pin, is pinned. */
    void track(final Epochs.Epoch epoch, final long number) {
        dropUnpinned();
        Epochs.Epoch newer = null;
        Epochs.Epoch older = pinned;
        for (; older != null && older.number > number; older = older.older) {
            newer = older;
        }
        epoch.number = number;
        link(newer, epoch);
        link(epoch, older);
        epochs.watch(epoch);
    }

    private void link(final Epochs.Epoch newer, final Epochs.Epoch older) {
        if (newer == null) {
            pinned = older;
        } else {
            newer.older = older;
        }
        if (older != null) {
            older.newer = newer;
        }
    }

    /**
     * Returns true if a live page from an earlier epoch must be copied on write, because a root that is pinned or can still be pinned may read it.
     */
    boolean isShared(final int pageId, final long birth) {
        dropUnpinned();
        for (Epochs.Epoch epoch = pinned; epoch != null && epoch.number >= birth; epoch = epoch.older) {
            if (epoch.mayReadPage(pageId)) {
                return true;
            }
        }
        return epochs.newest() != null;
    }

    /** Stops tracking roots that are no longer pinned, and queues the pages that they held for another check. */
    private void dropUnpinned() {
        for (Epochs.Epoch epoch = epochs.takeReleased(); epoch != null; ) {
            final Epochs.Epoch next = epoch.nextReleased;
            link(epoch.newer, epoch.older);
            lastFound = epoch.older;
            if (epoch.deferredHead != NULL_PAGE) {
                lists.link(epoch.deferredTail, recheckHead);
                recheckHead = epoch.deferredHead;
            }
            // A closed view may still refer to this root, and must not keep others on the heap.
            epoch.older = null;
            epoch.newer = null;
            epoch.nextReleased = null;
            epoch = next;
        }
    }

    private int takeRecheck() {
        final int pageId = recheckHead;
        recheckHead = lists.link(pageId);
        return pageId;
    }

    private int takeQueued(final long reclaimableEpoch) {
        final int pageId = queueHead;
        if (pageId == NULL_PAGE || lists.deathEpoch(pageId) > reclaimableEpoch) {
            return NULL_PAGE;
        }
        queueHead = lists.link(pageId);
        if (queueHead == NULL_PAGE) {
            queueTail = NULL_PAGE;
        }
        return pageId;
    }

    /** Returns the pinned root with the highest epoch between {@code from} and {@code to}, both inclusive, or null if there is none. */
    private Epochs.Epoch newestPinned(final long from, final long to) {
        if (pinned == null) {
            return null;
        }
        Epochs.Epoch epoch = lastFound == null || pinned.number <= to ? pinned : lastFound;
        while (epoch.newer != null && epoch.newer.number <= to) {
            epoch = epoch.newer;
        }
        while (epoch.number > to && epoch.older != null) {
            epoch = epoch.older;
        }
        lastFound = epoch;
        return epoch.number <= to && epoch.number >= from ? epoch : null;
    }

    private void deferUntilUnpinned(final int pageId, final Epochs.Epoch epoch) {
        if (epoch.deferredHead == NULL_PAGE) {
            epoch.deferredTail = pageId;
        }
        lists.link(pageId, epoch.deferredHead);
        epoch.deferredHead = pageId;
    }
}

package io.cairn.fsm.page;

import java.util.ArrayList;
import java.util.List;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * Keeps retired pages until no root that reaches them can be read, and hands them out one by one.
 * <p>
 * A page born in epoch b and retired in epoch d is reachable from the roots frozen in b to d - 1. It waits in a queue until none of
 * these can be pinned any more, that is until a root of epoch d or later is the newest. Then it is free, unless one of them is pinned: if so
 * it is filed under the largest such epoch, and looked at again when that pin is gone. So a snapshot that holds one old root for long
 * does not keep the pages that were born after it. Each page is filed at most once per pinned epoch.
 * Owner: the writer thread.
 */
final class PageReclaimer {
    private final PageLists lists;
    private final Epochs epochs;
    /** Replaced roots that had pins when they were last checked, by ascending epoch. */
    private final List<Epochs.Epoch> pinned = new ArrayList<>();
    private int queueHead = NULL_PAGE;
    private int queueTail = NULL_PAGE;
    private int againHead = NULL_PAGE;
    private int count;
    private long seenReleaseCount;

    PageReclaimer(final PageLists lists, final Epochs epochs) {
        this.lists = lists;
        this.epochs = epochs;
    }

    /** Pages that wait. */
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
     * Take a page that nobody can read any more.
     *
     * @param floor lowest epoch whose root can still be newly pinned.
     * @param steps bound on the pages looked at.
     * @return a page or {@link PageArena#NULL_PAGE}.
     */
    int take(final long floor, final int steps) {
        dropUnpinned();
        for (int i = 0; i < steps; i++) {
            final int pageId = againHead != NULL_PAGE ? takeAgain() : takeQueued(floor);
            if (pageId == NULL_PAGE) {
                return NULL_PAGE;
            }
            final Epochs.Epoch holder = newestPinned(lists.birth(pageId), lists.death(pageId) - 1);
            if (holder == null) {
                count--;
                return pageId;
            }
            file(pageId, holder);
        }
        return NULL_PAGE;
    }

    /** Whether {@link #take} has a page to look at. */
    boolean hasCandidate(final long floor) {
        dropUnpinned();
        return againHead != NULL_PAGE || queueHead != NULL_PAGE && lists.death(queueHead) <= floor;
    }

    /** Replaces the newest root, with null for none. */
    void publish(final FrozenRoot root, final int[] dropped) {
        dropUnpinned();
        final Epochs.Epoch replaced = epochs.publish(root, dropped);
        if (replaced != null) {
            pinned.add(replaced);
        }
    }

    /** Whether a live page that was born in an earlier epoch may be read through a root that is pinned or can still be pinned. */
    boolean isShared(final int pageId, final long birth) {
        dropUnpinned();
        for (int i = pinned.size() - 1; i >= 0 && pinned.get(i).root.epoch() >= birth; i--) {
            if (pinned.get(i).needs(pageId)) {
                return true;
            }
        }
        return epochs.newest() != null;
    }

    /** Queues the pages of roots that have lost their last pin for another check. */
    private void dropUnpinned() {
        final long releaseCount = epochs.releaseCount();
        if (releaseCount == seenReleaseCount) {
            return;
        }
        seenReleaseCount = releaseCount;
        int kept = 0;
        for (int i = 0; i < pinned.size(); i++) {
            final Epochs.Epoch epoch = pinned.get(i);
            if (epoch.isPinned()) {
                pinned.set(kept++, epoch);
            } else if (epoch.heldHead != NULL_PAGE) {
                lists.link(epoch.heldTail, againHead);
                againHead = epoch.heldHead;
            }
        }
        while (pinned.size() > kept) {
            pinned.remove(pinned.size() - 1);
        }
    }

    private int takeAgain() {
        final int pageId = againHead;
        againHead = lists.link(pageId);
        return pageId;
    }

    private int takeQueued(final long floor) {
        final int pageId = queueHead;
        if (pageId == NULL_PAGE || lists.death(pageId) > floor) {
            return NULL_PAGE;
        }
        queueHead = lists.link(pageId);
        if (queueHead == NULL_PAGE) {
            queueTail = NULL_PAGE;
        }
        return pageId;
    }

    /** Largest pinned epoch in a closed range, or null. */
    private Epochs.Epoch newestPinned(final long from, final long to) {
        int low = 0;
        int high = pinned.size();
        while (low < high) {
            final int middle = low + high >>> 1;
            if (pinned.get(middle).root.epoch() <= to) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low > 0 && pinned.get(low - 1).root.epoch() >= from ? pinned.get(low - 1) : null;
    }

    private void file(final int pageId, final Epochs.Epoch epoch) {
        if (epoch.heldHead == NULL_PAGE) {
            epoch.heldTail = pageId;
        }
        lists.link(pageId, epoch.heldHead);
        epoch.heldHead = pageId;
    }
}

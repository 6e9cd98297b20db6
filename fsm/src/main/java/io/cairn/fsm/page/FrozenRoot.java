package io.cairn.fsm.page;

/**
 * An immutable version of all tables in an arena, created by a freeze and readable from any thread. Its pages stay unchanged while it is the newest
 * root or a {@link Pin} holds it.
 *
 * @param epoch the epoch that was frozen; no page reachable from this root has a later epoch.
 * @param catalogRoot the page id of the catalog tree's root, or {@link PageArena#NULL_PAGE} if no table was ever created.
 * @param pageCount an exclusive upper bound on the reachable page ids: the arena's high-water mark at the freeze.
 * @param livePages the number of live pages at the freeze, as {@link PageArena#livePages()} counts them.
 * @hidden
 */
public record FrozenRoot(long epoch, int catalogRoot, int pageCount, int livePages) {
}

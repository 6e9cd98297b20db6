package io.cairn.snapshot.store;

import io.cairn.fsm.page.PageArena;

/** Creates the arena that a snapshot is restored into. A restore calls it once for each snapshot that it tries. */
@FunctionalInterface
public interface ArenaFactory {
    /**
     * Creates an empty arena. The restore closes it if the snapshot turns out to be damaged.
     *
     * @param pageSize the snapshot's page size in bytes, which the arena must use.
     * @param pageCount the exclusive upper bound of the snapshot's page ids; the arena may grow beyond it.
     * @throws RuntimeException if the configuration rules out such an arena (another page size, too little memory); this aborts the restore.
     */
    PageArena newArena(int pageSize, int pageCount);
}

package io.cairn.engine.embedded;

import io.cairn.engine.transaction.TransactionGroup;
import io.cairn.engine.transaction.port.Scheduler;

/** Reaches the part of a {@link StoreGroup} that is no API. */
public final class GroupSchedulers {
    private GroupSchedulers() {
    }

    /** Makes the group's transactions queue and chain their commits, even in invoker mode, and wait through this scheduler. */
    public static void set(final StoreGroup group, final Scheduler scheduler) {
        group.transactWith(new TransactionGroup(scheduler, group::historyId, false, true));
    }
}

package io.cairn.engine.sim;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** What the processes of a {@link LeaseScenario} have done, for their checks. One thread at a time. */
final class LockHistory {
    /** The values of the queue's entries that the operator has tried to delete, and the leases that it has tried to revoke. */
    final Set<String> brokenValues = new HashSet<>();
    final Set<Long> revokedLeases = new HashSet<>();
    /** The accepted fenced writes, in the order in which they were acknowledged. */
    final List<Write> writes = new ArrayList<>();

    record Write(String key, long index, long token, long acknowledgedNs) {
    }

    void add(final Write write) {
        for (final Write other : writes) {
            if (other.token() != write.token() && other.token() < write.token() != other.index() < write.index()) {
                throw new AssertionError("fencing: a lower token was accepted after a higher one: " + other + " and " + write);
            }
        }
        writes.add(write);
    }
}

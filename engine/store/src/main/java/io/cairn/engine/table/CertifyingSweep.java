package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.lease.LeaseRules;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Gets an index into its table's {@link IndexCertificate}, by a round through all entries that deletes the outdated ones. Counts pay for it: each one
 * that has read rows continues the round by as many entries. A round that fails is followed by a pause of several times its length, so steady raw
 * writes cause little work. Thread-safe; one thread works at a time, and the others do not wait for it.
 *
 * <p>A round begins after the stamp was read, at a time when no row has a note. Each row then has its entry with the same expiry, so an entry that
 * matches its row is current. While the stamp lasts, it stays so or is deleted, and new entries are current from the start.
 */
final class CertifyingSweep {
    /** Lets the first count certify a small index, and saves up the work of short counts. */
    private static final int STEP_ENTRIES = IndexReader.ROWS_MAX;
    private static final int PAUSE_PER_WASTED_ENTRY = 8;

    private final ReentrantLock lock = new ReentrantLock();
    /** The number of entries that counts have paid for. It is negative during a pause. The lock guards all fields. */
    private long credit = STEP_ENTRIES;
    /** The stamp of the round; null between rounds. */
    private byte[] stamp;
    /** The last entry that the round has found current, or null. */
    private byte[] last;
    private long examinedCount;

    /** Continues for a count that has its result already, so a failure of the store only ends the round. */
    <V> void advance(final IndexCatalog<V> catalog, final Recorded index, final long rowCount) {
        if (!lock.tryLock()) {
            return;
        }
        try {
            credit += rowCount + 1;
            boolean goesOn = true;
            while (goesOn && credit >= STEP_ENTRIES) {
                credit -= STEP_ENTRIES;
                goesOn = step(catalog, index);
            }
        } catch (final KeyValueException failure) {
            endRound(false);
        } finally {
            lock.unlock();
        }
    }

    /** Runs a whole round, unless the index is certified. */
    static <V> void runRound(final IndexCatalog<V> catalog, final Recorded index) {
        final CertifyingSweep sweep = new CertifyingSweep();
        boolean goesOn = !IndexCertificate.lists(new IndexCertificate(catalog).read(), index);
        while (goesOn) {
            goesOn = sweep.step(catalog, index);
        }
    }

    /** Returns false once the round has ended. */
    private <V> boolean step(final IndexCatalog<V> catalog, final Recorded index) {
        final IndexCertificate certificate = new IndexCertificate(catalog);
        if (stamp == null) {
            stamp = certificate.begin();
            if (stamp == null || !isCaughtUp(catalog, index)) {
                return endRound(false);
            }
        } else if (!Arrays.equals(stamp, IndexCertificate.stampOf(certificate.read()))) {
            return endRound(false);
        }
        final KeyRange all = index.entries(KeyRange.all());
        final Page page = catalog.entries().page((last == null ? all : all.above(last, false)).atMost(STEP_ENTRIES));
        final List<Row> unproven = new ArrayList<>();
        final int count = page.rows().isEmpty() ? 0 : examine(catalog, index, page.rows(), unproven);
        examinedCount += count;
        if (!unproven.isEmpty() && !sweep(catalog, index, unproven)) {
            return endRound(false);
        }
        if (!page.hasMore() && count == page.rows().size()) {
            return endRound(certificate.certify(index, stamp));
        }
        last = page.rows().get(count - 1).key();
        return true;
    }

    private boolean endRound(final boolean isCertified) {
        credit = isCertified ? 0 : -PAUSE_PER_WASTED_ENTRY * Math.max(STEP_ENTRIES, examinedCount);
        stamp = null;
        last = null;
        examinedCount = 0;
        return false;
    }

    private static <V> boolean isCaughtUp(final IndexCatalog<V> catalog, final Recorded index) {
        return catalog.store().transaction(transaction -> {
            final IndexReader<?, V> reader =
                new IndexReader<>(catalog.rows(), new IndexEntries<>(catalog, transaction), index.name(), KeyRange.all(), true);
            return reader.index().equals(index) && catalog.hasFunction(index) && !reader.isBehind();
        });
    }

    /** Returns true if each of these entries is now current or gone. */
    private static <V> boolean sweep(final IndexCatalog<V> catalog, final Recorded index, final List<Row> entries) {
        final KeyRange range = KeyRange.all().above(entries.get(0).key(), true).below(entries.get(entries.size() - 1).key(), true);
        new IndexSweep<>(catalog, index).clear(range, STEP_ENTRIES);
        final List<Row> unproven = new ArrayList<>();
        int next = 0;
        while (next < entries.size() && unproven.isEmpty()) {
            next += examine(catalog, index, entries.subList(next, entries.size()), unproven);
        }
        return unproven.isEmpty();
    }

    /**
     * Examines leading entries, whose rows are of bounded size, and returns their number.
     *
     * @param unproven receives those that are still stored, and belong to a lease or are not known to match their rows.
     */
    private static <V> int examine(final IndexCatalog<V> catalog, final Recorded index, final List<Row> entries, final List<Row> unproven) {
        return catalog.store().transaction(transaction -> {
            unproven.clear();
            final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
            final int count = state.readLeading(entries.stream().map(Row::value).toList()).size();
            entries.subList(0, count).stream()
                .filter(entry -> LeaseRules.isId(entry.expiryMs()) || !state.matches(index, entry.key(), entry.value())).forEach(unproven::add);
            state.entries().multiGet(unproven.stream().map(Row::key).toList());
            unproven.removeIf(entry -> !Arrays.equals(entry.value(), state.entries().get(entry.key())));
            return count;
        });
    }
}

package io.cairn.bench.workload;

import io.cairn.engine.client.KeyValueTable.Row;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Loads a workload's keys into an open store, and reads them back. */
public final class WorkloadLoader {
    static final int BATCH_ROWS_MAX = 500;
    /** Size limit of a batch, well below Cairn's default limit for a command. */
    static final int BATCH_BYTES_MAX = 512 << 10;
    private static final int PAGE_BYTES_MAX = 16 << 20;

    private WorkloadLoader() {
    }

    /** Writes every key once, in batches. Times to live are spread evenly up to the workload's, as in a store that has been in use. */
    public static void load(final SharedStore store, final Workload workload, final long seed) throws Exception {
        final ServiceData data = workload.newData(seed);
        try (SharedStore.Client client = store.newClient()) {
            final List<Row> rows = new ArrayList<>();
            int batchBytes = 0;
            for (int number = 0; number < workload.keys(); number++) {
                final Row row = new Row(data.key(number).clone(), data.value(number));
                if (rows.size() == BATCH_ROWS_MAX || !rows.isEmpty() && batchBytes + row.value().length > BATCH_BYTES_MAX) {
                    client.putAll(rows, remainingTtl(workload, number));
                    rows.clear();
                    batchBytes = 0;
                }
                rows.add(row);
                batchBytes += row.value().length;
            }
            client.putAll(rows, workload.timeToLive());
        }
    }

    private static Duration remainingTtl(final Workload workload, final int loadedKeys) {
        final Duration full = workload.timeToLive();
        return full == null ? null : Duration.ofMillis(1 + (long) ((full.toMillis() - 1.0) * loadedKeys / workload.keys()));
    }

    /** Scans the entire store to warm its caches, and throws if it has the wrong number of keys for a workload that never changes it. */
    public static void readAll(final SharedStore store, final Workload workload) throws Exception {
        final boolean isFixed = !workload.removesKeys() && !workload.isAscending() && !workload.hasPrefixedKeys();
        final int pageRows = Math.min(BATCH_ROWS_MAX, PAGE_BYTES_MAX / workload.valueSizes().boundBytes());
        try (SharedStore.Client client = store.newClient()) {
            List<Row> rows = client.scan(new byte[1], pageRows);
            long count = rows.size();
            while (rows.size() == pageRows && (!isFixed || count <= workload.keys())) {
                rows = client.scan(rows.get(pageRows - 1).key(), pageRows);
                count += rows.size() - 1;
            }
            if (isFixed && count != workload.keys()) {
                throw new IllegalStateException("a scan found " + count + " keys instead of " + workload.keys());
            }
        }
    }
}

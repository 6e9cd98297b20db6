package io.cairn.bench.peers.service;

import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Suite;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.peers.store.SharedLmdb;
import io.cairn.bench.peers.store.SharedRocks;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Result;
import io.cairn.bench.workload.Mix;
import io.cairn.bench.workload.ServiceData;
import io.cairn.bench.workload.SharedCairn;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadFile;
import io.cairn.bench.workload.WorkloadRunner;

import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The service suite: many threads share one embedded store through its blocking API, with text keys and values of mixed lengths. Each row is a
 * built-in workload file.
 *
 * @param selectedRows the rows to run, or an empty list for all.
 * @param threads the thread counts to use for every row, or an empty list for each row's own.
 * @param distribution the key access distribution.
 * @param cairnSettings overrides of Cairn's default configuration.
 */
public record ServiceSuite(
    List<String> selectedRows, List<Integer> threads, KeyChooser.Distribution distribution, Map<String, String> cairnSettings) {

    /** The value of {@code --suite} that selects this suite. */
    public static final String NAME = "service";

    public Suite suite() {
        return new Suite(NAME, "threads share one embedded store, text keys of about 32 bytes, values of 20 to 2,500 bytes, " + distribution
            + " access", WorkloadFile.SERVICE, this::peers);
    }

    List<Workload> workloads() {
        return WorkloadFile.SERVICE.stream().filter(row -> selectedRows.isEmpty() || selectedRows.contains(row))
            .map(row -> WorkloadFile.builtIn(row).withSetting("distribution", distribution)).toList();
    }

    /** Runs one row of the suite and returns the results of its mix and of each operation. */
    static List<Result> measure(final SharedStore store, final Workload row, final int threads, final SplittableRandom seeds)
        throws InterruptedException {
        final Map<String, Object> fields = Json.object("row", row.name(), Comparison.DURABILITY, Turn.durability(row.isSynced()));
        return WorkloadRunner.run(store, row, threads, seeds).results(describe(row, threads), fields);
    }

    /** Describes a row's threads, put share and durability. The text distinguishes series of the same operation in reports. */
    private static String describe(final Workload row, final int threads) {
        final String callers = threads + (row.writers() > 0 ? " reader" : " thread") + (threads == 1 ? "" : "s");
        final String durability = row.isSynced() ? " with fsync" : " without fsync";
        final long putPercent = Math.round(100 * row.mix().share(Mix.Operation.PUT));
        if (row.writers() > 0) {
            return callers + " and " + row.writers() + " writer" + durability;
        }
        return !row.hasWrites() ? callers : callers + (putPercent % 100 == 0 ? "" : ", " + putPercent + " % puts") + durability;
    }

    private List<Peer> peers(final PeersPlan plan) {
        final long stateBytes = (long) plan.keys() * ServiceData.ENTRY_BYTES;
        final SharedRocks rocks = new SharedRocks(stateBytes);
        return List.of(
            new ServicePeer("cairn", new SharedCairn(cairnSettings), this),
            new ServicePeer("rocksdb", rocks, rocks.withTransactions(), this),
            new ServicePeer("lmdb", new SharedLmdb(stateBytes), this));
    }
}

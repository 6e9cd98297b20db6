package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersRun;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Floor;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.Spread;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadOutcome;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Builds the report of {@code cairn-bench run} from its measurements. */
record RunReport(Workload workload, List<Peer> peers, PeersRun run, Map<String, String> skipped) {
    /** Builds the report. {@code profile} is the profile of the first embedded Cairn, or null for a remote cluster. */
    Document document(final String profile, final List<String> warnings, final DataDirectory directory, final List<Floor> floors) {
        final Comparison comparison = new Comparison(run.runs(), peers.stream().filter(Peer::isCairn).map(Peer::name).toList());
        final List<Result> medians = comparison.medians();
        final Map<String, Object> configuration = new LinkedHashMap<>();
        configuration.put("workload", workload.name());
        configuration.putAll(workload.settings());
        final Object durability = configuration.remove("durability");
        configuration.put("runs", run.runs().size());
        configuration.put("collector", ManagementFactory.getGarbageCollectorMXBeans().get(0).getName());
        peers.forEach(peer -> configuration.put(peer.name(), "= " + peer.configuration()));

        final List<String> findings = new ArrayList<>(warnings);
        findings.addAll(comparison.table());
        findings.addAll(loadFindings(medians));
        if (profile == null) {
            findings.add("the cluster's own durability applies, not the workload's; processor time, events and baselines are those of the client");
        } else if (directory.isInMemory()) {
            findings.add("the data directory is in memory: fsync reaches no disk, so give one on a disk to --data-dir");
        }
        run.passedOver().forEach((peer, reason) -> findings.add(peer + " failed: " + reason));
        skipped.forEach((peer, reason) -> findings.add(peer + " was passed over: " + reason));
        final Map<String, String> passedOver = new LinkedHashMap<>(skipped);
        passedOver.putAll(run.passedOver());
        final Map<String, Object> more = new LinkedHashMap<>();
        more.put("findings", findings);
        more.put("comparisons", comparison.toJson());
        more.put("passedOver", passedOver);
        return new Document("run", profile, profile == null ? null : durability.toString(), configuration, MachineFacts.of(directory.path()),
            medians, floors, run.runs(), more);
    }

    /** Returns notes on fixed-rate results: which stores did not keep up, and how much of the latency is thread wake-up delay. */
    private List<String> loadFindings(final List<Result> medians) {
        final List<Result> totals = medians.stream().filter(result -> Long.valueOf(workload.rate()).equals(result.rate())).toList();
        final List<String> findings = new ArrayList<>();
        for (final Result total : totals) {
            findings.addAll(total.shortfall());
            if (total.more().get(WorkloadOutcome.UNSENT) instanceof final Long unsent && unsent > 0) {
                findings.add(total.label() + ": " + Figures.count(unsent) + " calls were never made, and count with the time they had waited");
            }
        }
        if (!totals.isEmpty()) {
            final Spread delay = Spread.of(totals, WorkloadOutcome.TIMER_DELAY);
            findings.add("latency counts from when a call was due, so it includes waking the calling thread: typically "
                + Figures.nanos(delay.median()));
        }
        return findings;
    }
}

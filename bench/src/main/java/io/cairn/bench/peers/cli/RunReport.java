package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.peers.BackgroundWork;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersRun;
import io.cairn.bench.peers.service.WorkloadPeer;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.RateSweep;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.SeriesComparison;
import io.cairn.bench.report.Spread;
import io.cairn.bench.report.Summary;
import io.cairn.bench.report.Work;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadOutcome;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Builds the report of {@code cairn-bench run} from its measurements. */
record RunReport(Workload workload, List<Peer> peers, PeersRun run, RunStores stores, long boundNs) {
    Document document(final DataDirectory directory, final List<Baseline> measured) {
        final List<Baseline> baselines = workload.hasSeveralRates() ? measured.stream().map(Baseline::withRateInName).toList() : measured;
        final List<String> cairns = peers.stream().filter(Peer::isCairn).map(Peer::name).toList();
        final Comparison comparison = new Comparison(run.runs(), cairns, baselines, RunStores.CAIRN);
        final List<Result> results = comparison.merged();
        final EffectiveConfiguration embedded = stores.configurations().values().stream().findFirst().orElse(null);
        final Map<String, Object> configuration = configuration(embedded);
        final Object durability = configuration.remove("durability");

        final List<String> findings = new ArrayList<>(stores.warnings());
        final List<String> caveats = new ArrayList<>();
        addLoadFindings(results, findings, caveats);
        findings.addAll(compareWithBaseline());
        for (final Result result : results.stream().filter(one -> !WorkloadOutcome.ALL.equals(one.operation())).toList()) {
            if (result.extraFields().get(Work.MISSED) instanceof final Long missed && missed > 0) {
                findings.add(result.label() + ": " + Figures.count(missed) + " of " + Figures.count(result.count())
                    + " calls did not find their key");
            }
            if (result.extraFields().get(Work.REFUSED) instanceof final Long refused && refused > 0) {
                findings.add(result.label() + ": the machine answered " + Figures.count(refused) + " calls with an error status");
            }
        }
        if (workload.hasWrites()) {
            findings.addAll(backgroundWork());
            final List<String> idle = BackgroundWork.storesWithTooFewRuns(run.runs());
            if (!idle.isEmpty()) {
                caveats.add("a run had fewer than two snapshots or flushes of " + String.join(", ", idle)
                    + ", so the tails leave out background work; lengthen --duration");
            }
        }
        if (embedded == null) {
            findings.add("the cluster's own durability applies, not the workload's; processor time, events and baselines are those of the client");
        } else if (directory.isInMemory()) {
            caveats.add(MachineFacts.IN_MEMORY + ": fsync reaches no disk, so give one on a disk to --data-dir");
        }
        run.skipped().forEach((peer, reason) -> caveats.add(peer + " failed: " + reason));
        stores.skipped().forEach((peer, reason) -> findings.add(peer + " was passed over: " + reason));
        final Map<String, String> skipped = new LinkedHashMap<>(stores.skipped());
        skipped.putAll(run.skipped());
        final Map<String, Object> engineSettings = new LinkedHashMap<>();
        stores.configurations().forEach((name, values) -> engineSettings.put(name, EngineSettings.valuesInEffect(values)));

        final Map<String, Object> more = Json.object("findings", findings, SeriesComparison.FIELD, comparison.toJson(), "passedOver", skipped);
        more.put(Document.NOTES, stores.durabilityNotes(workload));
        if (workload.hasSeveralRates()) {
            more.put(RateSweep.BOUND, boundNs);
        }
        if (embedded != null) {
            more.put(Document.ENGINE_SETTINGS, engineSettings);
        }
        Document document = new Document("run", embedded == null ? null : embedded.profileName(), embedded == null ? null : durability.toString(),
            configuration, MachineFacts.collect(directory.path()), results, baselines, run.runs(), more);
        for (int i = caveats.size() - 1; i >= 0; i--) {
            document = document.withCaveat(caveats.get(i));
        }
        return document;
    }

    /** Returns the workload, the stores, and the keys that override the profile of the embedded Cairn, if there is one. */
    private Map<String, Object> configuration(final EffectiveConfiguration embedded) {
        final Map<String, Object> configuration = new LinkedHashMap<>();
        configuration.put("workload", workload.name());
        configuration.putAll(stores.machine().settings());
        configuration.putAll(workload.settings());
        configuration.put("runs", run.runs().size());
        configuration.put("collector", ManagementFactory.getGarbageCollectorMXBeans().get(0).getName());
        peers.forEach(peer -> configuration.put(peer.name(), "= " + peer.configuration()));
        ConfigKeys.all().stream().filter(key -> embedded != null && embedded.setting(key).layer().compareTo(EffectiveConfiguration.Layer.PROFILE) > 0)
            .forEach(key -> configuration.put(key.name(), embedded.text(key)));
        return configuration;
    }

    private List<String> backgroundWork() {
        if (!workload.hasSeveralRates()) {
            return BackgroundWork.findings(run.runs());
        }
        final List<String> findings = new ArrayList<>();
        for (final Workload load : workload.atEachRate()) {
            final List<List<Result>> runs = run.runs().stream()
                .map(results -> results.stream().filter(result -> Objects.requireNonNullElse(result.offeredRate(), 0L) == load.rate()).toList())
                .toList();
            BackgroundWork.findings(runs).forEach(finding -> findings.add("at " + load.settings().get("rate") + ", " + finding));
        }
        return findings;
    }

    /** Adds notes on fixed-rate results: which stores did not keep up, and how much of the latency is thread wake-up delay. */
    private void addLoadFindings(final List<Result> results, final List<String> findings, final List<String> caveats) {
        final List<Result> totals = results.stream().filter(result -> result.rate() != null)
            .filter(result -> result.rate() == (workload.hasSeveralRates() ? result.offeredRate().longValue() : workload.rate())).toList();
        for (final Result total : totals) {
            // Among several rates, one that is not reached is an answer, which the headline gives.
            caveats.addAll(workload.hasSeveralRates() ? List.of() : total.rateWarnings());
            if (total.extraFields().get(WorkloadOutcome.UNSENT) instanceof final Long unsent && unsent > 0) {
                findings.add(total.label() + ": " + Figures.count(unsent) + " calls were never made, and count with the time they had waited");
            }
        }
        if (!totals.isEmpty()) {
            final Spread delay = Spread.summarize(totals, WorkloadOutcome.TIMER_DELAY);
            findings.add("latency counts from when a call was due, so it includes waking the calling thread: typically "
                + Figures.nanos(delay.median()));
        }
    }

    /** Returns Cairn's ratios to the bare loop, which gets no verdict. */
    private List<String> compareWithBaseline() {
        final List<Summary> summaries = Summary.summarize(run.runs());
        final List<String> findings = new ArrayList<>();
        for (final Summary bare : summaries.stream().filter(
            one -> WorkloadPeer.BARE.equals(one.sample().extraFields().get(Result.VARIANT))).toList()) {
            summaries.stream().filter(one -> one.sample().series().equals(bare.sample().series())
                && stores.configurations().containsKey(one.sample().extraFields().get(Result.VARIANT)))
                .forEach(one -> findings.add(one.sample().label() + ": " + ratios(runsOf(one), runsOf(bare)) + " (medians of the runs)"));
        }
        return findings;
    }

    private List<Result> runsOf(final Summary summary) {
        return run.runs().stream().flatMap(List::stream).filter(result -> result.label().equals(summary.sample().label())).toList();
    }

    private static String ratios(final List<Result> own, final List<Result> bare) {
        final boolean hasRate = own.get(0).hasOwnRate();
        final MetricComparison first = MetricComparison.of(hasRate ? Summary.RATE : "p50", own, bare, List.of(), 0);
        final MetricComparison tail = MetricComparison.of("p99", own, bare, List.of(), 0);
        if (!first.hasFactor()) {
            return "not comparable with the bare loop: " + first.obstacle();
        }
        return first.ratio() + " the " + (hasRate ? "rate" : "p50") + " of the bare loop, and "
            + (tail.hasFactor() ? tail.ratio() + " its p99" : tail.obstacle());
    }
}

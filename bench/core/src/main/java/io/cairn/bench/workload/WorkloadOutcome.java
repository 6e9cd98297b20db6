package io.cairn.bench.workload;

import io.cairn.bench.pause.CallSample;
import io.cairn.bench.pause.MachinePauses;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.Summary;
import io.cairn.bench.report.Work;
import io.cairn.bench.timeline.LatencyTrace;
import io.cairn.bench.timeline.PhaseTrace;
import org.HdrHistogram.Histogram;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/** The measurements of {@link WorkloadRunner} for one thread count. Not thread-safe. */
public final class WorkloadOutcome {
    /** Result field at a fixed rate: the median time by which a sleeping thread woke late for its call. It is included in the latency. */
    public static final String TIMER_DELAY = "timerDelayNs";
    /** Result field at a fixed rate: the number of calls that were due but never made. */
    public static final String UNSENT = "unsent";
    /** The operation of the result that covers a mix of several. */
    public static final String ALL = "all";
    /** In a {@link CallSample}, the calls of the mix have the ordinal of their operation, and those of the extra writers have this number. */
    static final int WRITERS_SERIES = Mix.Operation.values().length;

    final Map<Mix.Operation, Tally> tallies = new EnumMap<>(Mix.Operation.class);
    final Tally writerPuts = new Tally();
    final Histogram timerDelays = new Histogram(2);
    final List<LatencyTrace> traces = new ArrayList<>();
    final List<CallSample> samples = new ArrayList<>();
    MachinePauses pauses = MachinePauses.UNKNOWN;
    long allocatedBytes;
    long processorNs;
    long compilerNs;
    long elapsedNs;

    private final Workload workload;
    private final int threads;
    private final long durationNs;

    WorkloadOutcome(final Workload workload, final int threads, final long durationNs) {
        this.workload = workload;
        this.threads = threads;
        this.durationNs = durationNs;
        workload.mix().operations().forEach(operation -> tallies.put(operation, new Tally()));
    }

    /** Returns the length of the measurement. */
    public long durationNs() {
        return durationNs;
    }

    /** Returns the latency over time, with one trace per thread that ran the mix. */
    public List<LatencyTrace> traces() {
        return traces;
    }

    /** Returns what the timeline needs. */
    public PhaseTrace trace() {
        return new PhaseTrace(traces, workload.rate() > 0, pauses);
    }

    /** Returns the CPU time of the entire process divided by the elapsed time. */
    public double cores() {
        return (double) processorNs / Math.max(1, elapsedNs);
    }

    /**
     * Returns one result for all operations of the mix combined, excluding the extra writer threads.
     *
     * @param mode the label for {@link Result#mode}.
     * @param fields additional JSON fields for the result.
     */
    public Result total(final String mode, final Map<String, Object> fields) {
        final Tally total = new Tally();
        tallies.values().forEach(total::add);
        final String name = tallies.size() == 1 ? name(workload.mix().operations().get(0)) : ALL;
        return withPauses(result(name, mode, 1, total, fields), series -> series != WRITERS_SERIES);
    }

    /**
     * Returns the {@link #total} if the mix has several operations, one result for each operation, and one for the extra writer threads, if any. The
     * parameters are those of {@link #total}.
     */
    public List<Result> results(final String mode, final Map<String, Object> fields) {
        final List<Result> results = new ArrayList<>();
        if (tallies.size() > 1) {
            results.add(total(mode, fields));
        }
        tallies.forEach((operation, tally) -> {
            final double share = workload.mix().share(operation);
            final Map<String, Object> more = new LinkedHashMap<>(fields);
            if (tallies.size() > 1) {
                more.put(Result.SHARE_OF_MIX, share);
                if (workload.rate() > 0) {
                    more.put(Result.MIX_ACHIEVED_SHARE, results.get(0).achievedRate() / workload.rate());
                }
            }
            results.add(withPauses(result(name(operation), mode, share, tally, more), series -> series == operation.ordinal()));
        });
        if (workload.writers() > 0) {
            final Mix.Operation call = workload.writersCall();
            final String name = name(call) + (tallies.containsKey(call) ? " of the writers" : "");
            results.add(withPauses(result(name, mode, 0, writerPuts, fields), series -> series == WRITERS_SERIES));
        }
        return results;
    }

    private Result withPauses(final Result result, final IntPredicate isOfSeries) {
        return PauseEffect.addTo(result, pauses.effectOn(result.latency(), samples, isOfSeries));
    }

    private String name(final Mix.Operation operation) {
        return switch (operation) {
            case SCAN -> "scan of " + workload.scanRows();
            case MULTIGET -> "multiget of " + workload.multiGetKeys();
            case BATCH -> "batch of " + workload.batchPuts();
            case TRANSACTION -> workload.transactionKeys() == 1 ? "transaction" : "transaction of " + workload.transactionKeys();
            case ITERATE -> "put and iterator of " + workload.scanRows();
            default -> Figures.name(operation);
        };
    }

    private Result result(final String operation, final String mode, final double shareOfRate, final Tally tally, final Map<String, Object> fields) {
        final boolean isPaced = workload.rate() * shareOfRate > 0;
        final Map<String, Object> more = new LinkedHashMap<>(fields);
        more.put("threads", threads);
        more.put(Summary.CORES, cores());
        more.put(Result.COMPILER_CORES, (double) compilerNs / Math.max(1, elapsedNs));
        if (workload.removesKeys() || workload.isAscending()) {
            more.put(Work.MISSED, tally.missed);
        }
        if (tally.rowsAsked > 0) {
            more.put(Work.ROWS_ASKED, tally.rowsAsked);
            more.put(Work.ROWS_FOUND, tally.rowsFound);
        }
        if (workload.isOfMachine()) {
            more.put(Work.REFUSED, tally.missed);
        }
        if (isPaced) {
            more.put(TIMER_DELAY, timerDelays.getValueAtPercentile(50));
            more.put(UNSENT, tally.unsent);
        }
        // Report allocation only for read-only workloads. With puts, the runner's own value arrays would be counted against the store.
        final Double allocated = workload.hasWrites() || workload.isOfMachine() ? null :
            Double.valueOf((double) allocatedBytes / Math.max(1, calls()));
        final Long rate = isPaced ? Long.valueOf(Math.round(workload.rate() * shareOfRate)) : null;
        return new Result(
            operation, mode, rate, tally.completed * 1e9 / durationNs, tally.completed, Latency.fromHistogram(tally.latencies), allocated, more);
    }

    private long calls() {
        return tallies.values().stream().mapToLong(tally -> tally.latencies.getTotalCount() - tally.unsent).sum();
    }
}

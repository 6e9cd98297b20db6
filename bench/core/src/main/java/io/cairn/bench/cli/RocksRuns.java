package io.cairn.bench.cli;

import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.PeerTarget;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.LatencyConclusion;
import io.cairn.bench.report.Result;
import org.agrona.CloseHelper;

import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** RocksDB's side of {@code latency}: the store and its runs, or the reason why it is not measured. Owned by the generator thread. */
final class RocksRuns implements AutoCloseable {
    private static final String PEER_CLASS = "io.cairn.bench.peers.kv.RocksTarget";

    private final PeerTarget peer;
    private final String obstacle;
    private final Map<Series, List<Result>> runs = new LinkedHashMap<>();
    private LoadSession session;

    private RocksRuns(final PeerTarget peer, final String obstacle) {
        this.peer = peer;
        this.obstacle = obstacle;
    }

    static RocksRuns without(final String obstacle) {
        return new RocksRuns(null, obstacle);
    }

    /** Loads RocksDB's library, if that is possible here. */
    static RocksRuns find(final DataOptions data) {
        try {
            final Class<? extends PeerTarget> type = Class.forName(PEER_CLASS).asSubclass(PeerTarget.class);
            return new RocksRuns(type.getConstructor(KeyBytes.class, int.class).newInstance(data.bytes(), (int) data.keys), null);
        } catch (final InvocationTargetException ex) {
            return withoutLibrary(ex.getCause());
        } catch (final LinkageError ex) {
            return withoutLibrary(ex);
        } catch (final ReflectiveOperationException ex) {
            return without("io.cairn:cairn-bench-peers is not on the class path");
        }
    }

    private static RocksRuns withoutLibrary(final Throwable failure) {
        return without(failure instanceof NoClassDefFoundError ? "put the jar of org.rocksdb:rocksdbjni into lib/" :
            "its native library did not load: " + Failures.reason(failure));
    }

    boolean isPresent() {
        return peer != null;
    }

    /** Opens the store, after closing it if it is open. */
    void open(final Path directory, final boolean isSynced, final boolean detectsPauses) {
        peer.close();
        try {
            session = new LoadSession(peer.open(directory, isSynced), 1);
        } catch (final Exception ex) {
            throw new BenchException("RocksDB failed in " + directory + ": " + Failures.reason(ex) + "; --no-rocksdb leaves it out", ex);
        }
        session.detectPauses(detectsPauses);
    }

    LoadSession session() {
        return session;
    }

    /** Starts what is nearest to Cairn's snapshot, on another thread. */
    CompletableFuture<Void> startFlush() {
        return CompletableFuture.runAsync(peer::flush);
    }

    void add(final Series series, final PhaseOutcome outcome) {
        runs.computeIfAbsent(series, ignored -> new ArrayList<>()).add(series.add(outcome.requireSuccess("RocksDB")));
    }

    /** Adds the runs in a field of their own, so that whatever reads {@code results}, such as a check for regressions, sees only Cairn. */
    Document addTo(final Document document) {
        final List<List<Result>> byRun = IntStream.range(0, runs.isEmpty() ? 0 : document.runs().size())
            .mapToObj(run -> runs.values().stream().map(results -> results.get(run)).toList()).toList();
        final Document own = new Document(document.command(), null, document.durability(),
            peer == null ? Map.of() : Map.of(LatencyConclusion.PEER, peer.configuration()), Map.of(),
            runs.keySet().stream().map(Series::result).toList(), List.of(), byRun, Json.object(LatencyConclusion.NOT_MEASURED, obstacle));
        return document.withField(LatencyConclusion.PEER, own.toJson());
    }

    @Override
    public void close() {
        CloseHelper.close(peer);
    }
}

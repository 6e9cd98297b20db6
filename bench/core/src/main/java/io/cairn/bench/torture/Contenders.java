package io.cairn.bench.torture;

import io.cairn.bench.cluster.Links;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.net.tls.TlsRole;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

/**
 * Runs the {@link Contender} processes of a torture run, and pauses, kills or cuts off one at a time, mostly the holder of the lock. It watches the
 * fenced writes in log order: tokens must never fall, and each must belong to one contender. One thread runs it; read the results after that ended.
 */
final class Contenders implements Runnable, AutoCloseable {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);
    private static final int FAULT_KINDS = 3;
    private static final int HANDOVERS_BETWEEN_FAULTS = 4;

    private final Torture.Plan plan;
    private final TortureCluster cluster;
    private final BooleanSupplier isFinished;
    private final SplittableRandom random;
    private final Links links;
    private final List<MemberProcess> processes = new CopyOnWriteArrayList<>();
    private final List<String> findings = new ArrayList<>();
    private final Map<String, Integer> faultCounts = new TreeMap<>();
    private ChangeStream stream;
    private KeyValueChanges handler;
    private int holder;
    private long token;
    private long writeCount;
    private long handoverCount;

    Contenders(final Torture.Plan plan, final TortureCluster cluster, final BooleanSupplier isFinished) {
        this.plan = plan;
        this.cluster = cluster;
        this.isFinished = isFinished;
        random = new SplittableRandom(~plan.seed());
        links = cluster.newClientLinks(plan.contenders());
    }

    @Override
    public void run() {
        final Duration timeout = Duration.ofNanos(Torture.TIMEOUT_NS);
        try (CairnClient client = CairnClient.connect(cluster.context(TlsRole.WRITE).timeout(timeout));
            KeyValueStore store = client.keyValueStore()) {
            final int tableId = store.createTable(Contender.TABLE).id();
            handler = new KeyValueChanges(tableId, new byte[0], this::onChange);
            stream = client.subscribe(1, tableId, new byte[0]);
            for (int number = 0; number < plan.contenders(); number++) {
                processes.add(start(number));
            }
            awaitHandovers(1);
            while (!isFinished.getAsBoolean()) {
                injectFault(random.nextInt(4) == 0 ? random.nextInt(processes.size()) : holder);
                awaitHandovers(HANDOVERS_BETWEEN_FAULTS);
            }
            processes.forEach(MemberProcess::requireAlive);
            close();
            final long endIndex = store.put(TortureClient.bytes("contenders"), TortureClient.bytes("stopped"));
            watchUntil(() -> stream.nextIndex() > endIndex, "the watch of the fenced writes does not catch up");
        } catch (final RuntimeException ex) {
            findings.add("lock: " + ex.getMessage());
        }
    }

    private MemberProcess start(final int number) {
        final List<String> flags = new ArrayList<>(List.of("-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
        flags.addAll(links.flags(TortureCluster.IDS + number));
        final List<String> command = MemberProcess.javaCommand(flags, Contender.class.getName());
        command.addAll(List.of(Integer.toString(number), cluster.endpoints()));
        final MemberProcess process = new MemberProcess("contender", number, command, plan.directory());
        process.start();
        return process;
    }

    private void injectFault(final int number) {
        final MemberProcess victim = processes.get(number);
        victim.requireAlive();
        final int kind = faultCounts.values().stream().mapToInt(Integer::intValue).sum() % FAULT_KINDS;
        faultCounts.merge(List.of("pause", "cut off", "kill").get(kind), 1, Integer::sum);
        if (kind == 0) {
            victim.pause();
            waitAround(Contender.TTL);
            victim.resume();
        } else if (kind == 1) {
            for (int id = 0; id < TortureCluster.IDS; id++) {
                links.setLoss(TortureCluster.IDS + number, id, Links.FULL_LOSS);
            }
            waitAround(Contender.TTL);
            links.heal();
        } else {
            victim.kill();
            processes.set(number, start(number));
        }
    }

    /** Waits between half and three times the given time, so that the lease sometimes survives. */
    private void waitAround(final Duration time) {
        final long untilNs = System.nanoTime() + random.nextLong(time.toNanos() / 2, 3 * time.toNanos());
        watchUntil(() -> System.nanoTime() - untilNs > 0, "a fault does not end");
    }

    private void awaitHandovers(final int count) {
        final long goal = handoverCount + count;
        watchUntil(() -> handoverCount >= goal, "the lock is no longer handed over");
    }

    private void watchUntil(final BooleanSupplier condition, final String otherwise) {
        final long startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (stream.poll(handler, 100, POLL_TIMEOUT) < 0) {
                throw new IllegalStateException("no member can show entry " + stream.nextIndex() + " any more");
            }
            if (System.nanoTime() - startNs > Torture.TIMEOUT_NS / 2) {
                throw new IllegalStateException(otherwise);
            }
        }
    }

    private void onChange(final KeyValueChange change) {
        if (change.kind() != KeyValueChange.Kind.PUT) {
            return;
        }
        final String[] fields = TortureClient.text(change.value()).split(" ");
        final int writer = Integer.parseInt(fields[0]);
        final long writerToken = Long.parseLong(fields[1]);
        if (writerToken < token || writerToken == token && writer != holder) {
            findings.add("lock: entry " + change.index() + " of contender " + writer + " with token " + writerToken + " follows one of " + holder +
                " with token " + token);
        }
        handoverCount += writerToken == token ? 0 : 1;
        writeCount++;
        holder = writer;
        token = writerToken;
    }

    List<String> findings() {
        final boolean isCutVoid = faultCounts.containsKey("cut off") && links.droppedCount() == 0;
        return isCutVoid && findings.isEmpty() ? List.of("lock: contenders were cut off, but no datagram was dropped") : findings;
    }

    String summary() {
        long refused = 0;
        for (final MemberProcess process : processes) {
            try {
                refused += Files.readAllLines(process.outputFile()).stream().filter(Contender.REFUSED::equals).count();
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        }
        return writeCount + " fenced writes of " + handoverCount + " holders, " + refused + " refused; faults of contenders: " + faultCounts;
    }

    @Override
    public void close() {
        processes.forEach(MemberProcess::close);
    }
}

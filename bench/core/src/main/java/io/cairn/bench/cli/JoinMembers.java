package io.cairn.bench.cli;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.process.Threads;
import io.cairn.engine.CairnClient;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.Role;
import io.cairn.engine.status.EngineCounter;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Sends admin requests to member processes without interrupting the load: the {@code runLoad} callback runs the load while a reply is pending. Used
 * only by the generator thread.
 */
record JoinMembers(MemberProcesses processes, CairnClient client, Runnable runLoad) {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long WAIT_MAX_NS = TimeUnit.MINUTES.toNanos(15);
    /** The counters of snapshot transfers, by their names in the report. */
    private static final List<Map.Entry<String, EngineCounter>> TRANSFER_COUNTERS = List.of(
        Map.entry("snapshotsSent", EngineCounter.SNAPSHOTS_SENT), Map.entry("snapshotBytesSent", EngineCounter.SNAPSHOT_SENT_BYTES),
        Map.entry("incrementsSent", EngineCounter.INCREMENTS_SENT), Map.entry("incrementBytesSent", EngineCounter.INCREMENT_SENT_BYTES));

    int count() {
        return processes.addresses().size();
    }

    MemberProcess process(final int member) {
        return processes.members().get(member);
    }

    CompletableFuture<AdminReply> sendRequest(final int member, final AdminRequest request) {
        return client.administer(processes.addresses().get(member), request, REQUEST_TIMEOUT);
    }

    private AdminReply await(final CompletableFuture<AdminReply> answer) {
        while (!answer.isDone()) {
            runLoad.run();
        }
        return answer.join();
    }

    MemberStatus status(final int member) {
        return await(sendRequest(member, AdminRequest.withOperation(AdminRequest.STATUS))).status();
    }

    int leader() {
        return IntStream.range(0, count()).filter(member -> process(member).isAlive() && status(member).role() == Role.LEADER).findFirst()
            .orElseThrow(() -> new BenchException("there is no leader"));
    }

    /** Takes a snapshot on each running member, one at a time because they share a disk. */
    void takeSnapshots() {
        for (int member = 0; member < count(); member++) {
            if (process(member).isAlive()) {
                await(sendRequest(member, AdminRequest.withOperation(AdminRequest.SNAPSHOT)));
            }
        }
    }

    /** Asks the leader to add a member, and waits for its answer. */
    void add(final int leader, final int member) {
        final String address = processes.addresses().get(member);
        final AdminRequest request = AdminRequest.change(List.of(new AdminRequest.Edit(MemberChange.ADD, member, address)), false);
        complete(leader, request, request);
    }

    /** Starts an empty member, waits until it answers, and returns its id. */
    int startEmpty() {
        final int member = count();
        processes.startEmpty();
        runUntil("member " + member + " to start", () -> {
            process(member).requireAlive();
            return await(sendRequest(member, AdminRequest.withOperation(AdminRequest.STATUS)).exceptionally(starting -> null)) != null;
        });
        return member;
    }

    /** Compacts a member. Returns true if its log has lost its beginning, so that an empty member needs a snapshot. */
    boolean compact(final int member) {
        complete(member, AdminRequest.withOperation(AdminRequest.COMPACT), AdminRequest.withOperation(AdminRequest.COMPACTION));
        return status(member).firstIndex() > 1;
    }

    /** Returns each member's digest at one new entry, and so waits until all have caught up. */
    List<Long> digests(final int leader) {
        final AdminRequest mark = AdminRequest.withOperation(AdminRequest.MARK);
        final AdminRequest digest = AdminRequest.digest(complete(leader, mark, mark).index());
        return IntStream.range(0, count()).mapToObj(member -> complete(member, digest, digest).digest()).toList();
    }

    /** Sends a request, and then {@code repeated} for as long as the member asks for that. Throws unless it succeeds. */
    private AdminReply complete(final int member, final AdminRequest first, final AdminRequest repeated) {
        final long startNs = System.nanoTime();
        AdminReply reply = await(sendRequest(member, first));
        while (reply.code() == AdminReply.TRY_AGAIN && System.nanoTime() - startNs < WAIT_MAX_NS) {
            Threads.await(RETRY_NS, runLoad, () -> false);
            reply = await(sendRequest(member, repeated));
        }
        if (reply.code() != AdminReply.OK) {
            throw new BenchException("member " + member + (reply.code() == AdminReply.NOT_LEADER ? " no longer leads" : " refused: " + reply.text()));
        }
        return reply;
    }

    /** Runs the load until the condition holds. Throws if that takes too long. */
    void runUntil(final String what, final BooleanSupplier condition) {
        if (!Threads.await(WAIT_MAX_NS, runLoad, condition)) {
            throw new BenchException("waited for " + what + " for " + TimeUnit.NANOSECONDS.toSeconds(WAIT_MAX_NS) + " s: " + errorTails());
        }
    }

    /** Returns the highest term of any member. */
    long term() {
        return IntStream.range(0, count()).mapToLong(member -> processes.counter(member, EngineCounter.TERM)).max().orElseThrow();
    }

    /** Returns the number and size of the full and incremental snapshots sent, summed over all members. */
    Map<String, Long> transferCounters() {
        final Map<String, Long> sent = new LinkedHashMap<>();
        TRANSFER_COUNTERS.forEach(counter ->
            sent.put(counter.getKey(), IntStream.range(0, count()).mapToLong(member -> processes.counter(member, counter.getValue())).sum()));
        return sent;
    }

    /** Returns how much each of the {@link #transferCounters} has grown. */
    Map<String, Long> transferredSince(final Map<String, Long> before) {
        final Map<String, Long> sent = transferCounters();
        sent.replaceAll((name, value) -> value - before.get(name));
        return sent;
    }

    /** Returns the last lines of each member's standard error. */
    List<String> errorTails() {
        return processes.members().stream().map(member -> "member " + member.id() + ": " + member.tail()).toList();
    }
}

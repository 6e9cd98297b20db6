package io.cairn.engine.cli.files;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cli.cluster.ClusterConsole;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.DirectoryCommand;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.command.Progress;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.ConnectionOptions;
import io.cairn.engine.cli.options.DurationNs;
import io.cairn.engine.cli.options.MachineOptions;
import io.cairn.engine.cli.store.KvNode;
import io.cairn.engine.client.CompactionStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Implements {@code cairn compact}, which frees the disk space used by deleted and overwritten data. */
@Command(
    name = "compact",
    description = "Frees the disk that deleted and overwritten data take, in a data directory or on the members of a cluster.",
    footer = {
        "",
        "Takes a snapshot, copies the live pages out of the older files, oldest first, and deletes those files and the log",
        "before them. It writes at snapshot.rate. With a fallback it needs room for one more copy of the compressed state;",
        "without one, only for the file that is being cleaned. Members compact one after the other while they serve. It can",
        "be interrupted at any time. Prints the bytes that snapshots and log take before and afterwards."
    })
public final class CompactCommand extends DirectoryCommand implements Runnable {
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    @Parameters(arity = "0..1", paramLabel = "DIR", description = "Data directory that no other process has open.")
    private List<String> positionals;

    @Mixin
    private ConfigurationOptions configuration;

    @Mixin
    private MachineOptions machine;

    @Option(names = "--cluster", paramLabel = "HOST:PORT,...", description = "Cluster members instead of DIR; the others are discovered.")
    private String cluster;

    @Mixin
    private ConnectionOptions connection;

    @Option(names = "--timeout", paramLabel = "DURATION", converter = DurationNs.class, defaultValue = "3600s",
        description = "How long to wait for a cluster (default: ${DEFAULT-VALUE}).")
    private long timeoutNs;

    @Override
    public void run() {
        if (cluster != null && (dataDir != null || positionals != null)) {
            throw usageError("name a data directory or a cluster, not both");
        }
        if (cluster != null && configuration.firstGivenOption() != null) {
            throw usageError("--profile, --config and --set are for a data directory: members have their own");
        }
        if (cluster != null && machine.firstGivenOption() != null) {
            throw usageError(machine.firstGivenOption() + " is for a data directory: members run their own state machine");
        }
        if (cluster == null) {
            machine.check(command());
            connection.rejectIfGiven(command());
            compactDirectory(argument(positionals).directory());
        } else {
            compactCluster();
        }
    }

    private void compactDirectory(final Path dir) {
        final CompactionStatus result;
        try (KvNode node = KvNode.open(dir, configuration, machine, root.console())) {
            result = await(node);
        }
        root.console().printLine(root.isJson() ?
            new Json().object().put("directory", dir.toString()).put("bytesBefore", result.diskBytesBefore()).put("bytes", result.diskBytes())
                .endObject().toString() :
            "OK before=" + result.diskBytesBefore() + " after=" + result.diskBytes());
    }

    private CompactionStatus await(final KvNode node) {
        final StorageEngine engine = node.engine();
        final Progress progress = root.console().progress();
        final CompletableFuture<CompactionStatus> done = engine.compact();
        while (!done.isDone()) {
            if (!engine.isServing()) {
                throw new CliFailure("the compaction did not finish: " + node.stopReason());
            }
            if (root.console().interruption().isRequested()) {
                throw new CliFailure("interrupted; no data was lost");
            }
            final CompactionStatus status = engine.compactionStatus();
            show(progress, "compacted", status.writtenBytes(), status.totalBytes());
            // In invoker mode the engine has no threads of its own, so this call runs it.
            if (engine.doWork() == 0) {
                LockSupport.parkNanos(POLL_NS);
            }
        }
        try {
            return done.join();
        } catch (final CompletionException ex) {
            throw new CliFailure(ErrorMessages.describe(ex.getCause()));
        }
    }

    private static void show(final Progress progress, final String what, final long writtenBytes, final long totalBytes) {
        if (writtenBytes > 0) {
            progress.showShare(what, writtenBytes, totalBytes);
        }
    }

    private void compactCluster() {
        final List<String> failures = new ArrayList<>();
        final Json json = new Json().object().array("members");
        try (ClusterConsole console = ClusterConsole.forEachMember(cluster, connection, timeoutNs)) {
            final ClusterConsole.View view = console.queryOneCluster();
            view.requireReply();
            for (final ClusterConsole.MemberResult member : view.members()) {
                final Object answer = member.status() == null ? member.failureReason() : compactMember(console, member);
                if (answer instanceof AdminReply reply && reply.code() == AdminReply.OK) {
                    json.object().put("id", member.id()).put("bytesBefore", reply.index()).put("bytes", reply.digest()).endObject();
                    root.printText("OK member=" + member.id() + " before=" + reply.index() + " after=" + reply.digest());
                } else {
                    failures.add(member.endpoint() + ": " + (answer instanceof AdminReply reply ? reply.text() : answer));
                }
            }
        }
        root.printJson(json.endArray().endObject());
        if (!failures.isEmpty()) {
            throw new CliFailure("not compacted: " + String.join("; ", failures));
        }
    }

    /** Starts a compaction on one member and polls until it ends. Returns the member's last reply, or a string that explains the failure. */
    private Object compactMember(final ClusterConsole console, final ClusterConsole.MemberResult member) {
        if (console.isTimedOut()) {
            return "not started; raise --timeout";
        }
        final Progress progress = root.console().progress();
        Object answer = console.send(member.endpoint(), AdminRequest.withOperation(AdminRequest.COMPACT));
        while (answer instanceof AdminReply reply && reply.code() == AdminReply.TRY_AGAIN) {
            if (console.isTimedOut()) {
                return "timed out, still running; raise --timeout";
            }
            show(progress, "compacted of member " + member.id(), reply.index(), reply.digest());
            console.pause();
            answer = console.send(member.endpoint(), AdminRequest.withOperation(AdminRequest.COMPACTION));
        }
        return answer;
    }
}

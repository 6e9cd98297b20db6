package io.cairn.engine.cli.backup;

import io.cairn.engine.BackupFollower;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.Json;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Prints the lag and the problems of {@code cairn backup --follow} until a signal stops it. Not thread-safe. */
final class FollowReport {
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final int POLLS_PER_LINE = 40;

    private final Console console;
    private final boolean isJson;
    private final Set<Object> printed = new HashSet<>();
    private String problem = "";

    FollowReport(final Console console, final boolean isJson) {
        this.console = console;
        this.isJson = isJson;
    }

    /** Returns after a signal, once the follower has copied the last writes and is closed. */
    void run(final BackupFollower follower) {
        try (follower) {
            console.interruption().expectSignal();
            for (long poll = 0; follower.status().isRunning(); poll++) {
                final BackupFollower.Status status = follower.status();
                warn(status);
                if (poll % POLLS_PER_LINE == 0) {
                    print(status);
                }
                if (console.interruption().awaitRequest(POLL_NS)) {
                    break;
                }
            }
        }
        warn(follower.status());
        print(follower.status());
    }

    private void warn(final BackupFollower.Status status) {
        status.warnings().stream().filter(printed::add).forEach(console::warn);
        status.gaps().stream().filter(printed::add).map(BackupCommand::describe).forEach(console::warn);
        if (status.isRunning() && !status.problem().equals(problem)) {
            problem = status.problem();
            if (!problem.isEmpty()) {
                console.warn("the backup reaches entry " + status.index() + ", and is retried: " + problem);
            }
        }
    }

    private void print(final BackupFollower.Status status) {
        if (isJson) {
            final Json json = new Json().object().put("index", status.index()).put("lagMs", status.lag().toMillis())
                .put("problem", status.problem()).put("damaged", status.warnings().size());
            console.printLine(BackupCommand.putGaps(json, status.gaps()).endObject().toString());
        } else {
            console.printLine("index=" + status.index() + " lag=" + status.lag().toMillis() + "ms gaps=" + status.gaps().size());
        }
        console.out().flush();
    }
}

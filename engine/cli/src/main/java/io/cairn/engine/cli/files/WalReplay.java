package io.cairn.engine.cli.files;

import io.cairn.engine.cli.command.CairnCommand;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.MachineClass;
import io.cairn.engine.cli.store.StoreOptions;
import io.cairn.engine.config.SavedText;
import io.cairn.engine.replay.DigestList;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.wal.io.StorageIo;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Replays a stored log into a state machine and prints the state's digests, optionally comparing them with those of another run. Not thread-safe. */
final class WalReplay {
    private static final int POLL_ENTRIES = 1 << 14;

    private final StorageIo io;
    private final Options options;
    private final CairnCommand root;
    private final NavigableMap<Long, Long> expectedDigests = new TreeMap<>();
    /** Null for text. It begins with the digests, which are printed as they are computed. */
    private Json json;
    private DigestAt lastDigest;
    /** The last digest that was compared before the first difference. */
    private DigestAt lastEqual;
    private DigestAt firstDifference;
    private int comparedCount;

    /** A state digest that this replay computed at a log index. */
    private record DigestAt(long index, long term, long digest) {
        private String hex() {
            return WalReplay.hex(digest);
        }
    }

    WalReplay(final StorageIo io, final Options options, final CairnCommand root) {
        this.io = io;
        this.options = options;
        this.root = root;
    }

    /** The command-line options of {@code wal replay}. */
    static final class Options {
        @Option(names = "--machine", paramLabel = "CLASS",
            description = "State machine to apply the entries to: a class that implements io.cairn.fsm.StateMachine, or a Supplier of one "
                + "(default: the key-value machine that is built in).")
        private String machine;

        @Option(names = "--class-path", paramLabel = "JARS",
            description = "Class path of that class: jars and directories, separated as for java -cp.")
        private String classPath;

        @Option(names = "--from-snapshot", paramLabel = "WHICH", defaultValue = "earliest",
            description = "Snapshot to start from: earliest (the oldest that the log continues; none where the log begins at entry 1), latest, INDEX "
                + "(the newest at or below it), or none (default: ${DEFAULT-VALUE}). Damaged snapshots are skipped.")
        private String fromSnapshot;

        @Option(names = "--to", paramLabel = "INDEX", description = "Last entry to apply, or 'committed': the last one that is known to be "
            + "committed, whatever else is in a member's log (default: the last of the log).")
        private String to;

        @Option(names = "--every", paramLabel = "N", description = "Show the digest every N entries, at multiples of N (default: at the end only).")
        private long every;

        @Option(names = "--compare", paramLabel = "FILE",
            description = "Compare with the digests in FILE: the output of another replay, of kv digest, cluster digest or cluster status. "
                + "The first index that differs is named, with exit code 1.")
        private Path compare;

        @Option(names = "--salvage", description = StoreOptions.SALVAGE)
        private boolean salvage;

        @Mixin
        private ConfigurationOptions configuration;

        private long from(final CommandSpec spec) {
            return switch (fromSnapshot) {
                case "earliest" -> LogReplayContext.FROM_EARLIEST;
                case "latest" -> LogReplayContext.FROM_LATEST;
                case "none" -> LogReplayContext.FROM_NOTHING;
                default -> index(spec, "--from-snapshot", fromSnapshot, "earliest, latest, none or an index from 1");
            };
        }

        private boolean isToCommitted() {
            return "committed".equals(to);
        }

        private long to(final CommandSpec spec) {
            return to == null || isToCommitted() ? Long.MAX_VALUE : index(spec, "--to", to, "committed or an index from 1");
        }

        private static long index(final CommandSpec spec, final String option, final String text, final String what) {
            if (!text.matches("[1-9]\\d{0,17}")) {
                throw new ParameterException(spec.commandLine(), option + "=" + text + ": it takes " + what);
            }
            return Long.parseLong(text);
        }
    }

    void run(final Path dir, final CommandSpec spec) throws IOException {
        final long to = options.to(spec);
        final LogReplayContext context = new LogReplayContext().storageIo(io).dataDirectory(dir).from(options.from(spec)).to(to);
        if (options.every < 0 || spec.commandLine().getParseResult().matchedOption("--every") != null && options.every == 0) {
            throw new ParameterException(spec.commandLine(), "--every=" + options.every + " is out of bounds; it takes entries from 1");
        }
        if (options.classPath != null && options.machine == null) {
            throw new ParameterException(spec.commandLine(), "--class-path is for a custom state machine: name it with --machine");
        }
        if (options.compare != null) {
            readExpectedDigests();
        }
        context.configuration(options.configuration.conclude()).salvage(options.salvage);
        if (options.machine != null) {
            context.stateMachine(MachineClass.load(options.machine, options.classPath));
        }
        try (LogReplay replay = LogReplay.open(context)) {
            final long startIndex = replay.index();
            showStart(replay);
            final int shownCount = replay.findings().size();
            final long startNs = System.nanoTime();
            applyAll(replay, options.isToCommitted() ? Math.min(to, replay.committedIndex()) : to);
            final double seconds = Math.max(1, System.nanoTime() - startNs) / 1e9;
            replay.checkStillUnused();
            final List<String> shown = replay.findings().stream().limit(shownCount).map(String::valueOf).toList();
            replay.warnings().stream().filter(warning -> !shown.contains(warning))
                .forEach(root.console()::warn);
            showEnd(replay, startIndex, seconds);
            failOnDifference(replay);
        }
    }

    private void readExpectedDigests() throws IOException {
        try {
            expectedDigests.putAll(DigestList.of(SavedText.read(options.compare)));
        } catch (final SavedText.UnreadableException ex) {
            throw new CliFailure(options.compare + ": " + ex.getMessage(), ex);
        }
        if (expectedDigests.isEmpty()) {
            throw new CliFailure(options.compare + ": no digest in it; write the output of cairn wal replay or cairn cluster digest there");
        }
    }

    private void applyAll(final LogReplay replay, final long to) {
        long count = 0;
        recordDigest(replay, false);
        while (replay.index() < to && replay.next()) {
            recordDigest(replay, false);
            if (++count % POLL_ENTRIES == 0) {
                if (root.console().progress().isDue()) {
                    root.console().progress().show("entry " + replay.index());
                }
                if (root.console().hasOutputFailed()) {
                    break;
                }
            }
        }
        recordDigest(replay, true);
    }

    private void recordDigest(final LogReplay replay, final boolean isEnd) {
        final long index = replay.index();
        final boolean isAtInterval = options.every != 0 && index > 0 && index % options.every == 0;
        final boolean isWanted = isEnd || isAtInterval || expectedDigests.containsKey(index);
        if (!isWanted) {
            return;
        }
        final boolean isRecorded = lastDigest != null && lastDigest.index() == index;
        if (isRecorded) {
            return;
        }
        final DigestAt recorded = new DigestAt(index, replay.term(), replay.digest());
        lastDigest = recorded;
        if (root.isJson()) {
            json.object().put("index", index).put("term", recorded.term()).put("digest", recorded.hex()).endObject();
        } else {
            root.console().out().println("index=" + index + " term=" + recorded.term() + " digest=" + recorded.hex());
        }
        final Long other = expectedDigests.get(index);
        if (other != null) {
            comparedCount++;
            if (firstDifference == null && other != recorded.digest()) {
                firstDifference = recorded;
            }
            lastEqual = firstDifference == null ? recorded : lastEqual;
        }
    }

    private void showStart(final LogReplay replay) {
        if (root.isJson()) {
            json = new Json(root.console().out()).object().array("digests");
            return;
        }
        replay.findings().forEach(finding -> root.console().out().println("passed over  " + finding));
        root.console().out().println("machine      " + replay.machineName() + (options.machine == null ? "" : ", replayed by " + options.machine));
        root.console().out().println("start        " + (replay.start() == null ? "nothing" : "snapshot " + replay.start().name()) +
            ", log from entry " + replay.firstIndex());
        root.console().out().flush();
    }

    private static String describeCommitted(final LogReplay replay, final long last) {
        if (!replay.isMember()) {
            return last + ": a single node commits all that is in its log";
        }
        final long known = replay.committedIndex();
        final String basis = known == 0 ? "nothing is known: no snapshot covers an entry" : known + " is known, by the newest snapshot";
        return basis + (known >= last ? "" : "; a member does not store how far beyond that the cluster had committed" +
            (last > known ? ": entries " + (known + 1) + " to " + last + " are in this log" : ""));
    }

    private void showEnd(final LogReplay replay, final long startIndex, final double seconds) {
        final long entries = replay.index() - startIndex;
        final double rate = entries / seconds;
        if (root.isJson()) {
            showJson(replay, startIndex, seconds);
            return;
        }
        final boolean isTorn = replay.warnings().size() == replay.findings().size();
        final String end = replay.end() == null ? "not reached" : replay.end().isEmpty() ? "entry " + replay.index() :
            "entry " + replay.index() + (isTorn ? ", the rest was never fsynced and is incomplete: " : ", the rest is damaged: ") + replay.end();
        root.console().out().println("log end      " + end + "; fsynced to " + replay.floor() +
            (replay.isClosedInOrder() ? ", closed cleanly" : ", not closed cleanly"));
        root.console().out().println("committed    " + describeCommitted(replay, replay.index()));
        root.console().out().printf(Locale.ROOT, "replayed     %d entries (%d commands) in %.2f s: %.0f/s%n",
            entries, replay.commandCount(), seconds, rate);
        if (options.compare != null && firstDifference == null && comparedCount > 0) {
            root.console().out().println(
                "compared     " + comparedCount + " of " + expectedDigests.size() + " digests in " + options.compare + ": equal");
        }
        root.console().out().flush();
    }

    private void showJson(final LogReplay replay, final long startIndex, final double seconds) {
        json.endArray().put("machine", replay.machineName()).put("replayedBy", options.machine)
            .put("firstIndex", replay.firstIndex()).put("floor", replay.floor()).put("closedInOrder", replay.isClosedInOrder())
            .put("member", replay.isMember()).put("snapshot", replay.start() == null ? null : replay.start().name())
            .put("startIndex", startIndex).put("index", replay.index()).put("term", replay.term())
            .put("committedIndex", Math.min(replay.committedIndex(), replay.index()))
            .put("end", replay.end()).put("entries", replay.index() - startIndex)
            .put("commands", replay.commandCount()).put("seconds", seconds).array("findings");
        replay.findings().forEach(finding -> json.add(finding.toString()));
        json.endArray();
        if (options.compare == null) {
            json.put("compared", null);
        } else {
            json.object("compared").put("given", expectedDigests.size()).put("compared", comparedCount);
            if (firstDifference == null) {
                json.put("firstDifference", null);
            } else {
                json.object("firstDifference").put("index", firstDifference.index()).put("here", firstDifference.hex())
                    .put("given", hex(expectedDigests.get(firstDifference.index()))).endObject();
            }
            json.endObject();
        }
        json.endObject().endLine();
    }

    private void failOnDifference(final LogReplay replay) {
        if (firstDifference != null) {
            throw new CliFailure("the states differ at entry " + firstDifference.index() + ": " + firstDifference.hex() + " here, " +
                hex(expectedDigests.get(firstDifference.index())) + " in " + options.compare +
                (lastEqual == null ? "; no digest before it was compared" : "; they were equal at entry " + lastEqual.index()));
        }
        if (options.compare != null && comparedCount == 0) {
            throw new CliFailure(
                options.compare + ": none of its " + expectedDigests.size() + " digests (entries " + expectedDigests.firstKey() + " to " +
                expectedDigests.lastKey() + ") is of an entry that was replayed, which ended at " + replay.index());
        }
    }

    private static String hex(final long value) {
        return String.format("%016x", value);
    }
}

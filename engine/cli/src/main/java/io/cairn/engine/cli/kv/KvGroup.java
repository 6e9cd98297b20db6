package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Arguments;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.command.Subcommand;
import io.cairn.engine.cli.options.TtlOption;
import io.cairn.engine.cli.store.KvNode;
import io.cairn.engine.cli.store.KvSource;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.cli.store.StoreOptions;
import io.cairn.engine.cli.text.TableText;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.typed.OwnTables;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.Limits;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Implements the {@code cairn kv} commands, which read and write the keys of a cluster or a local data directory. */
@Command(
    name = "kv",
    description = "Reads and writes the keys of a cluster or of a data directory.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
        "",
        "put, incr, load and batch create the directory. get, scan, count, tables, leases and digest only read it, also while",
        "a program has it open.",
        "Keys and values are bytes, exactly as typed. In a table with codecs they are written in their type, such as 42,",
        "2026-12-01T00:00:00Z, or ada,42 for a pair. If one begins with a dash, put -- before the arguments."
    })
public final class KvGroup extends Subcommand {
    static final String VALUE_FILE = "--value-file";
    /** For the commands that neither read nor print a key. */
    private static final Selected NO_ROWS = new Selected(KeyValueCommands.DEFAULT_TABLE, TableText.BYTES);

    @Mixin
    private StoreOptions store;

    @Option(names = "--table", scope = ScopeType.INHERIT, paramLabel = "NAME",
        description = "A named table instead of the default one. put, incr and load create it.")
    private String table;

    @Option(names = "--escaped", scope = ScopeType.INHERIT,
        description = "Give and print the stored bytes of keys and values, whatever their codecs, with \\t, \\n, \\\\ and \\xNN.")
    private boolean isEscaped;

    /** An empty key, as from an unset shell variable, is refused before a store or a table is created for it. */
    private KvTarget openToAdd(final String key) {
        if (key.isEmpty()) {
            throw new KeyValueException(ApplyStatus.KEY_EMPTY);
        }
        return open(KvNode.Purpose.WRITE);
    }

    private KvTarget open(final KvNode.Purpose purpose) {
        return open(purpose, false);
    }

    private KvTarget open(final KvNode.Purpose purpose, final boolean isNamed) {
        return store.open(command(), root.console(), purpose, isNamed);
    }

    /** The table that a command works on. */
    private record Selected(int id, TableText text) {
    }

    /**
     * Finds the table named by {@code --table}, or the default table.
     *
     * @param creates true to create the table if it is missing.
     */
    private Selected select(final KvSource node, final boolean creates) {
        if (table == null && isEscaped) {
            return new Selected(KeyValueCommands.DEFAULT_TABLE, TableText.ESCAPED);
        }
        try (KeyValueStore tables = node.keyValueStore()) {
            final KeyValueTable found = table(tables, creates);
            return new Selected(found.id(), text(tables, found));
        }
    }

    private TableText text(final KeyValueStore tables, final KeyValueTable found) {
        return isEscaped ? TableText.ESCAPED : TableText.read(tables, found.name(), found.id());
    }

    private KeyValueTable table(final KeyValueStore tables, final boolean creates) {
        try {
            return table == null ? tables : creates ? tables.createTable(table) : tables.table(table);
        } catch (final KeyValueException ex) {
            throw ex.status() == ApplyStatus.UNKNOWN_TABLE ? new CliFailure("no such table: " + table + "; 'cairn kv tables' lists them") : ex;
        }
    }

    private void rejectTableOption(final String reason) {
        if (table != null) {
            throw usageError(reason + ": it takes no --table");
        }
    }

    private KvCommands commands(final KvSource node, final boolean createsTable) {
        return commands(node, select(node, createsTable));
    }

    private KvCommands commands(final KvSource node, final Selected selected) {
        return new KvCommands(node, selected.id(), selected.text(), root.console(), root.isJson());
    }

    @Command(name = "put", description = "Sets a key.")
    void put(
        @Parameters(paramLabel = "KEY", description = "1 to 32,768 bytes.") final String key,
        @Parameters(paramLabel = "VALUE", arity = "0..1", description = "Any bytes; may be empty.") final String value,
        @Option(names = VALUE_FILE, paramLabel = "FILE",
            description = "Instead of VALUE: all bytes of this file, never unescaped; - for standard input.") final String valueFile,
        @Mixin final TtlOption ttl) throws IOException {
        if (value == null && valueFile == null) {
            throw usageError("give a VALUE or " + VALUE_FILE + "; " + DashArguments.REMEDY);
        }
        if (value != null && valueFile != null) {
            throw usageError("give a VALUE or " + VALUE_FILE + ", not both");
        }
        final byte[] content = value == null ? readValue(valueFile) : null;
        if (isEscaped) {
            // A wrong escape is refused before a store or a table is created.
            Stream.of(key, value).filter(Objects::nonNull).forEach(argument -> KvCommands.parse(TableText.ESCAPED.keys(), argument));
        }
        try (KvTarget node = openToAdd(key)) {
            commands(node, true).put(key, values -> value == null ? values.parseFile(content) : KvCommands.parse(values, value), ttl.ms());
        }
    }

    private byte[] readValue(final String name) throws IOException {
        // The buffer keeps FileInputStream from seeking, which a named pipe refuses.
        try (InputFile file = InputFile.open(name, "the file with the value", root.console())) {
            final byte[] bytes = new BufferedInputStream(file.stream()).readNBytes(Limits.VALUE_BYTES_CAP + 1);
            if (bytes.length > Limits.VALUE_BYTES_CAP) {
                throw new CliFailure(name + ": is longer than " + Limits.VALUE_BYTES_CAP + " bytes, the most that a value can have; split it");
            }
            return bytes;
        }
    }

    @Command(name = "get", description = "Prints the value of a key and a newline; exit code 1 if the key does not exist.")
    void get(
        @Parameters(paramLabel = "KEY") final String key,
        @Option(names = "--raw", description = "Print the stored bytes of the value, unescaped and without a newline.") final boolean isRaw) {
        if (isRaw && root.isJson()) {
            throw usageError("--raw prints nothing but the value: it takes no --json");
        }
        try (KvSource node = store.openSource(command(), root.console())) {
            commands(node, false).get(key, isRaw);
        }
    }

    @Command(name = "delete",
        description = "Deletes a key if it exists. Or deletes a range of keys atomically, and prints how many rows it removed.")
    void delete(@Parameters(paramLabel = "KEY", arity = "0..1") final String key, @Mixin final RangeOptions keys) {
        if (key == null && !keys.isGiven()) {
            throw usageError("give a KEY, or a range with --prefix, --from or --to");
        }
        if (key != null && keys.isGiven()) {
            throw usageError("give a KEY or a range, not both");
        }
        keys.checkForDelete(command());
        try (KvTarget node = open(KvNode.Purpose.CHANGE)) {
            final Selected selected = select(node, false);
            if (key == null) {
                if (isEscaped) {
                    try (KeyValueStore tables = node.keyValueStore()) {
                        keys.checkRawBounds(command(), TableText.read(tables, table(tables, false).name(), selected.id()).keys());
                    }
                }
                commands(node, selected).deleteRange(keys.range(command(), selected.text().keys()));
            } else {
                commands(node, selected).delete(key);
            }
        }
    }

    @Command(name = "scan", description = "Prints keys and values in key order, one pair per line, separated by a tab. Rows with a line break, or " +
        "a tab in the key, need --escaped or --json. So do rows that expire, unless a terminal shows them; --escaped prints that time as " +
        "a third column.")
    void scan(
        @Mixin final RangeOptions keys,
        @Option(names = "--keys-only", description = "Print the keys without their values.") final boolean isKeysOnly,
        @Option(names = "--omit-expiry", description = "Print a row that expires like one that does not.") final boolean omitsExpiry,
        @Option(names = "--limit", paramLabel = "N", description = "At most N rows.") final Long limit,
        @Option(names = "--reverse", description = "From the last key to the first.") final boolean reverse) {
        final long rowsMax = rowsMax(limit);
        try (KvSource node = store.openSource(command(), root.console())) {
            final Selected selected = select(node, false);
            final KeyRange range = keys.range(command(), selected.text().keys());
            new KvScan(selected.text(), root.console(), root.isJson(), isEscaped, isKeysOnly, omitsExpiry)
                .run(node, selected.id(), reverse ? range.reversed() : range, rowsMax);
        }
    }

    @Command(name = "count", description = "Prints the exact number of keys, without reading them. Expired keys do not count.")
    void count(
        @Mixin final RangeOptions keys,
        @Option(names = "--limit", paramLabel = "N", description = "Print at most N.") final Long limit) {
        final long countMax = rowsMax(limit);
        try (KvSource node = store.openSource(command(), root.console()); KeyValueStore tables = node.keyValueStore()) {
            final KeyValueTable found = table(tables, false);
            final long count = Math.min(countMax, found.count(keys.range(command(), text(tables, found).keys())));
            root.console().printLine(root.isJson() ? new Json().object().put("count", count).endObject().toString() : Long.toString(count));
        }
    }

    private long rowsMax(final Long limit) {
        if (limit != null && limit < 1) {
            throw usageError("--limit=" + limit + " is out of bounds; it takes rows from 1");
        }
        return limit == null ? Long.MAX_VALUE : limit;
    }

    @Command(name = "incr", description = "Adds to a key's value, a decimal 64-bit integer (0 if the key is missing), and prints the result.")
    void incr(
        @Parameters(paramLabel = "KEY") final String key,
        @Parameters(paramLabel = "N", arity = "0..1", defaultValue = "1", description = "What to add (default: ${DEFAULT-VALUE}).")
        final long delta) {
        try (KvTarget node = openToAdd(key)) {
            commands(node, true).increment(key, delta);
        }
    }

    @Command(name = "cas", description = "Sets a key if its value is OLD; otherwise changes nothing and exits with code 1.")
    void cas(
        @Parameters(paramLabel = "KEY") final String key,
        @Parameters(paramLabel = "OLD") final String expected,
        @Parameters(paramLabel = "NEW") final String value,
        @Mixin final TtlOption ttl) {
        try (KvTarget node = open(KvNode.Purpose.CHANGE)) {
            commands(node, false).compareAndSet(key, expected, value, ttl.ms());
        }
    }

    @Command(
        name = "batch",
        description = "Reads a command per line from standard input and answers each, in order, on a line of its own, once it is acknowledged.",
        footer = {
            "",
            "Fields are separated by tabs, escapes are \\t, \\n, \\\\ and \\xNN:",
            "  put K V        OK index=N              get K                VAL x, or NIL",
            "  del K          OK index=N              incr K N             VAL n",
            "  cas K OLD NEW  OK index=N, NO index=N  scan PREFIX LIMIT    ROWS n k v ...",
            "Otherwise ERR CODE text, or UNKNOWN serial=N. Empty lines get no answer. Every put, del, cas and incr takes the",
            "next serial (sequence number) of the session, whatever its result. After a crash, resend from the first line without an",
            "answer, with --serial of its first write command. Commands already applied return their original result.",
            "The end of input closes the session if every write has its result. A later run continues after the last serial, and a",
            "retry then gets an error. After session.name.retention (7 days by default) the name starts at 1 again."
        })
    void batch(
        @Option(names = "--window", paramLabel = "N", defaultValue = "1",
            description = "Commands in flight (default: ${DEFAULT-VALUE}; at most 4096).") final int window,
        @Option(names = "--session", paramLabel = "NAME", description = "Opens or resumes the session of that name.") final String session,
        @Option(names = "--serial", paramLabel = "N",
            description = "Sequence number of the first write command (default: the one after the last applied).") final Long serial,
        @Mixin final LineInput input) {
        rejectTableOption("batch works on the default table");
        if (window < 1 || window > KvBatch.WINDOW_MAX) {
            throw usageError("--window=" + window + " is out of bounds; it takes 1 to " + KvBatch.WINDOW_MAX);
        }
        if (serial != null && (session == null || serial < 1)) {
            throw usageError(session == null ? "--serial needs --session NAME" : "--serial=" + serial + " is out of bounds; serials start at 1");
        }
        if ("".equals(session)) {
            throw usageError("--session needs a name");
        }
        if (session != null && !Arguments.isText(session)) {
            throw usageError("--session=" + session + " is not valid UTF-8");
        }
        if (root.isJson()) {
            throw usageError("batch answers line by line: it takes no --json");
        }
        try (KvTarget node = open(KvNode.Purpose.WRITE, session != null)) {
            final TableText text = select(node, false).text();
            try (KvBatch batch = new KvBatch(node, text, root.console(), input, window, session, serial == null ? 0 : serial)) {
                batch.run();
            }
        }
    }

    @Command(
        name = "load",
        description = "Puts every line of a file: key, tab, value. It stops at a line without a tab; empty lines are skipped.",
        footer = {
            "",
            "Prints 'acked N' as it goes: the first N lines are durable at the configured level. A load that was interrupted can be repeated.",
            "At the end it shows its first and last row on standard error, since a header or a wrong separator looks like data.",
            "The file is text in UTF-8, or in what its byte-order mark or --charset says, and may be compressed with gzip.",
            "For binary values use --escaped, or --charset=bytes, which reads the file unchanged.",
            "With --escaped, a row keeps the expiry time that scan has printed, unless --ttl replaces it."
        })
    void load(
        @Parameters(paramLabel = "FILE", description = "The file; - for standard input.") final String file,
        @Mixin final LineInput input,
        @Option(names = "--cells", paramLabel = "WHAT", description = "Parse lines as spreadsheet cells, quoted where needed and separated by tab, "
            + "comma or semicolon; none: quotes and further tabs are data.") final Separator cells,
        @Option(names = "--skip", paramLabel = "N", defaultValue = "0", description = "Skip the first N lines, such as a header.")
        final long skip,
        @Mixin final SortOptions sort,
        @Mixin final TtlOption ttl) throws IOException {
        if (isEscaped && cells != null) {
            throw usageError("--cells is for the lines of a spreadsheet, --escaped for those that Cairn writes: leave one of them out");
        }
        if (skip < 0) {
            throw usageError("--skip=" + skip + " is out of bounds; it takes lines from 0");
        }
        final SortedLineWriter.Destination sorted = sort.destination(command(), table);
        final KvLoad.InputFormat format = new KvLoad.InputFormat(input, isEscaped, cells, skip);
        try (InputFile lines = InputFile.open(file, "a file of lines", root.console()); KvTarget node = open(KvNode.Purpose.WRITE)) {
            final Selected selected = select(node, true);
            // The reader of the lines has already unescaped them.
            final TableText text = isEscaped ? TableText.BYTES : selected.text();
            new KvLoad(lines, root.console(), root.isJson(), format, text).run(node, selected.id(), ttl.ms(), sorted);
        }
    }

    @Command(name = "digest", description = "Prints the digest of the content, independent of how it is stored, and its log index.")
    void digest(@Option(names = "--all", description = "Include sessions and the cluster configuration.") final boolean all) {
        rejectTableOption("digest covers all tables");
        try (KvSource node = store.openSource(command(), root.console())) {
            commands(node, NO_ROWS).digest(all);
        }
    }

    @Command(name = "leases", description = "Prints the leases with their remaining time and number of keys, or the tables and keys of one.")
    void leases(@Parameters(paramLabel = "ID", arity = "0..1", converter = KvLeases.Id.class) final Long leaseId) {
        rejectTableOption("leases covers all tables");
        try (KvSource node = store.openSource(command(), root.console())) {
            KvLeases.print(node, leaseId, isEscaped, root.console(), root.isJson());
        }
    }

    @Command(name = "revoke", description = "Ends a lease, which deletes its keys and releases its locks; exit code 1 if it is not alive.")
    void revoke(@Parameters(paramLabel = "ID", description = "As 'kv leases' prints it.", converter = KvLeases.Id.class) final long leaseId) {
        rejectTableOption("revoke covers all tables");
        try (KvTarget node = open(KvNode.Purpose.CHANGE)) {
            commands(node, NO_ROWS).revoke(leaseId);
        }
    }

    @Command(name = "tables", description = "Prints the names of the tables, one per line.")
    void tables(
        @Option(names = "--sizes", description = "Add estimates of each table's rows, and of the bytes of its keys and values, separated by tabs.")
        final boolean withSizes,
        @Option(names = "--all", description = "Add the tables in which Cairn keeps codecs, indexes and locks.") final boolean withOwn) {
        rejectTableOption("tables lists all tables");
        try (KvSource node = store.openSource(command(), root.console()); KeyValueStore tables = node.keyValueStore()) {
            final List<String> names = new ArrayList<>(tables.tableNames());
            if (withOwn) {
                OwnTables.of(tables).forEach(table -> names.add(table.name()));
            }
            final Json json = new Json().object().array("tables");
            names.forEach(json::add);
            json.endArray();
            final List<String> lines = withSizes ? addSizes(tables, names, json) : names;
            root.console().printLine(root.isJson() ? json.endObject().toString() : String.join(System.lineSeparator(), lines));
        }
    }

    /** Adds the estimates to the JSON object, and returns them as lines. */
    private static List<String> addSizes(final KeyValueStore tables, final List<String> names, final Json json) {
        final List<String> lines = new ArrayList<>();
        json.object("sizes");
        for (final String name : names) {
            final KeyValueTable.SizeEstimate size = tables.table(name).estimateSize();
            json.object(name).put("rows", size.rows()).put("bytes", size.bytes()).endObject();
            lines.add(name + '\t' + size.rows() + '\t' + size.bytes());
        }
        json.endObject();
        return lines;
    }
}

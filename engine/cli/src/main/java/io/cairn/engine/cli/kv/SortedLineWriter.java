package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.Bytes;

import java.time.Duration;

/** Puts lines through a {@link BulkLoader}, so no line is known to be durable before all are. */
final class SortedLineWriter implements LineWriter {
    private static final int SHOW_INTERVAL_LINES = 1_024;

    private final String name;
    private final KvTarget node;
    private final KeyValueStore store;
    private final KeyValueTable table;
    private final BulkLoader loader;
    private final Duration timeToLive;
    private final LoadReport report;
    private final Console console;
    private long lastLine;
    private Refusal refusal;

    /** The table and the options of a sorted load. */
    record Destination(String table, BulkLoader.Options options) {
    }

    SortedLineWriter(
        final String name, final KvTarget node, final Destination to, final long ttlMs, final LoadReport report, final Console console) {
        this.name = name;
        this.node = node;
        this.report = report;
        this.console = console;
        timeToLive = Duration.ofMillis(ttlMs);
        store = node.keyValueStore();
        table = to.table() == null ? store : store.table(to.table());
        loader = store.bulkLoader(to.options());
    }

    @Override
    public boolean put(final long line, final Bytes key, final Bytes value, final long expiryMs) {
        try {
            if (expiryMs == ExpiryColumn.NEVER) {
                loader.put(table, key.toArray(), value.toArray(), timeToLive);
            } else {
                loader.putUntil(table, key.toArray(), value.toArray(), expiryMs);
            }
        } catch (final KeyValueException ex) {
            // The failure of an earlier batch comes from another thread, and so has a cause.
            if (ex.getCause() != null) {
                throw stopped(ex.getMessage());
            }
            refusal = new Refusal(line, lastLine, ReplyStatus.explain(ex.status()));
            return false;
        } catch (final EngineException ex) {
            throw stopped(ex.getMessage());
        }
        lastLine = line;
        if (line % SHOW_INTERVAL_LINES == 0) {
            report.show(line);
        }
        return true;
    }

    @Override
    public void beforeBlocking() {
        report.show(lastLine);
    }

    @Override
    public Refusal finish() {
        checkNotInterrupted();
        try {
            loader.finish(done -> {
                if (done.rowsWritten() < done.rowsPut()) {
                    checkNotInterrupted();
                }
                report.showWritten(done);
            });
        } catch (final KeyValueException | EngineException ex) {
            throw stopped(ex.getMessage());
        }
        return refusal;
    }

    private void checkNotInterrupted() {
        if (console.interruption().isRequested()) {
            throw stopped("interrupted");
        }
    }

    private CliFailure stopped(final String reason) {
        return new CliFailure(name + ": " + (node.isServing() ? reason : node.stopReason()) + "; any of the lines may be loaded, load it again");
    }

    @Override
    public void close() {
        loader.abort();
        store.close();
    }
}

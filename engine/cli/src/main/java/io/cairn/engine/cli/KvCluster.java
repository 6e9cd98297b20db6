package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ScanRange;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A cluster, reached by the commands of {@code cairn kv} as by any client. One thread.
 */
final class KvCluster implements KvTarget {
    private static final int PAGE_ROWS = 1_000;
    /** A message takes at most an eighth of the buffer. */
    private static final int LARGE_BUFFER_BYTES = 16 * Limits.VALUE_BYTES_CAP;
    /** A member on few cores is silent while it allocates buffers of that size. */
    private static final Duration LARGE_LIVENESS_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration UNNAMED_SESSION_TIMEOUT = Duration.ofMinutes(1);
    private static final long GRACE_NS = TimeUnit.SECONDS.toNanos(1);

    private final CairnClient client;
    private final boolean writes;
    private final long timeoutNs;
    private final Interruption interruption;

    private KvCluster(final CairnClient client, final boolean writes, final long timeoutNs, final Interruption interruption) {
        this.client = client;
        this.writes = writes;
        this.timeoutNs = timeoutNs;
        this.interruption = interruption;
        interruption.hold(true);
    }

    /**
     * @param largeValues whether the buffers must hold the longest value that a cluster can be configured for.
     * @param isNamed     whether the command resumes, or leaves, a session with a name.
     */
    static KvCluster open(
        final CairnClientContext context, final long timeoutNs, final boolean largeValues, final boolean writes, final boolean isNamed,
        final Console console) {
        context.timeout(Duration.ofNanos(Math.max(timeoutNs, TimeUnit.MILLISECONDS.toNanos(1))));
        if (largeValues) {
            context.bufferLength(LARGE_BUFFER_BYTES).livenessTimeout(LARGE_LIVENESS_TIMEOUT);
        }
        if (!isNamed) {
            // Nobody comes back to it.
            context.sessionTimeout(UNNAMED_SESSION_TIMEOUT);
        }
        return new KvCluster(CairnClient.connect(context), writes, timeoutNs, console.interruption());
    }

    /** A command is sent within a session, so that it takes effect once whatever becomes of its leader. */
    @Override
    public AsyncKeyValue newClient() {
        return writes ? client.newSessionClient("") : client.newClient();
    }

    @Override
    public EmbeddedClient newSessionClient(final String name) {
        return client.newSessionClient(name);
    }

    @Override
    public KeyValueStore keyValueStore() {
        return client.keyValueStore();
    }

    @Override
    public Version version() {
        return EngineAccess.version(client, readIndex());
    }

    /** @return an index that includes every write acknowledged before. */
    private long readIndex() {
        try (MachineClient queries = client.machineClient()) {
            return queries.query(VersionScan.listTablesQuery()).index();
        }
    }

    @Override
    public long scan(final int tableId, final byte[] prefix, final boolean reverse, final Rows rows) {
        try (Version version = version()) {
            final ScanRange range = new ScanRange().reverse(reverse);
            range.prefix().wrap(new UnsafeBuffer(prefix), 0, prefix.length);
            VersionScan.rows(version, tableId, range, row -> rows.onRow(row.key(), row.value()));
            return version.index();
        } catch (final KeyValueException ex) {
            if (ex.status() != ApplyStatus.MALFORMED) {
                throw ex;
            }
            return scanPages(tableId, prefix, reverse, rows);
        }
    }

    /** Of members of an older version: each page is of one state of the cluster, the next may be of a later one. */
    private long scanPages(final int tableId, final byte[] prefix, final boolean reverse, final Rows rows) {
        final KeyValueCommands encoder = new KeyValueCommands();
        final KeyValueReplies replies = new KeyValueReplies();
        final ExpandableArrayBuffer scratch = new ExpandableArrayBuffer(4 * 1024);
        final Bytes field = new Bytes();
        final ScanRange range = new ScanRange().reverse(reverse).rowsMax(PAGE_ROWS);
        range.prefix().wrap(new UnsafeBuffer(prefix), 0, prefix.length);
        try (MachineClient queries = client.machineClient()) {
            while (true) {
                final byte[] query = new byte[encoder.encodeScan(scratch, 0, tableId, range)];
                scratch.getBytes(0, query);
                final MachineClient.Answer answer = queries.query(query);
                replies.wrap(new UnsafeBuffer(answer.body()), 0, answer.body().length);
                byte[] last = null;
                while (replies.nextRow()) {
                    last = replies.rowKey(field).toArray();
                    if (!rows.onRow(last, replies.rowValue(field).toArray())) {
                        return answer.index();
                    }
                }
                if (last == null || !replies.hasMore()) {
                    return answer.index();
                }
                range.startAfter().wrap(new UnsafeBuffer(last), 0, last.length);
            }
        }
    }

    @Override
    public StorageEngine.Digest digest(final boolean all) {
        final long index = readIndex();
        // Of a member that leads no more and does not know it yet, the state may be older than what was acknowledged meanwhile.
        StorageEngine.Digest digest = client.digest(all);
        while (digest.index() < index) {
            digest = client.digest(all);
        }
        return digest;
    }

    /** What a member allows is for it to say. */
    @Override
    public int valueBytesMax() {
        return Limits.VALUE_BYTES_CAP;
    }

    @Override
    public boolean isServing() {
        return client.isOpen();
    }

    @Override
    public String reasonOfEnd() {
        return "the client is closed";
    }

    /** A little more than the client takes, which says better what became of a request. */
    @Override
    public long timeoutNs() {
        return timeoutNs + GRACE_NS;
    }

    @Override
    public void close() {
        try {
            client.close();
        } finally {
            interruption.hold(false);
        }
    }
}

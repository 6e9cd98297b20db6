package io.cairn.engine.replay;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.fsm.StateMachine;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Settings for a {@link LogReplay}: the directory, the range of entries and the state machine. Set what differs from the defaults, then pass the
 * context to {@link LogReplay#open}. Not thread-safe.
 */
public final class LogReplayContext {
    /** Replays as much as possible: from an empty state if the log begins at entry 1, otherwise from the oldest snapshot that the log continues. */
    public static final long FROM_EARLIEST = -1;
    /** Starts from the newest intact snapshot. */
    public static final long FROM_LATEST = -2;
    /** Starts from an empty state. The log must begin at entry 1. */
    public static final long FROM_NOTHING = 0;

    private Path dataDirectory;
    private EffectiveConfiguration configuration;
    private Supplier<StateMachine> stateMachine;
    private StorageIo storageIo = new MappedStorageIo();
    private long from = FROM_EARLIEST;
    private long to = Long.MAX_VALUE;
    private boolean isSalvaging;
    private boolean allowsLostPages;
    private boolean allowsWriter;

    /** Creates a context that replays the entire log through the built-in state machine. */
    public LogReplayContext() {
    }

    /** Sets the data directory, or a copy of one. No process may have it open. */
    public LogReplayContext dataDirectory(final Path value) {
        dataDirectory = value;
        return this;
    }

    Path dataDirectory() {
        if (dataDirectory == null) {
            throw new EngineException("no data directory: call LogReplayContext.dataDirectory(path)");
        }
        return dataDirectory;
    }

    /** Sets the node's configuration, which gives the log and snapshot directories and the page and reply sizes. Defaults to the default profile. */
    public LogReplayContext configuration(final EffectiveConfiguration value) {
        configuration = value;
        return this;
    }

    EffectiveConfiguration configuration() {
        return configuration == null ? EffectiveConfiguration.builder().conclude() : configuration;
    }

    /** Sets the state machine. Required unless the directory belongs to the built-in key-value machine. */
    public LogReplayContext stateMachine(final Supplier<StateMachine> supplier) {
        stateMachine = Objects.requireNonNull(supplier, "supplier");
        return this;
    }

    Supplier<StateMachine> stateMachine() {
        return stateMachine;
    }

    /** Replaces file system access, for tests. */
    public LogReplayContext storageIo(final StorageIo value) {
        storageIo = value;
        return this;
    }

    StorageIo storageIo() {
        return storageIo;
    }

    /**
     * Sets the starting point: {@link #FROM_EARLIEST}, {@link #FROM_LATEST}, {@link #FROM_NOTHING}, or an index, which selects the newest intact
     * snapshot at or below it.
     */
    public LogReplayContext from(final long value) {
        from = value;
        return this;
    }

    long from() {
        return from;
    }

    /** Sets the index of the last entry to apply. */
    public LogReplayContext to(final long index) {
        to = index;
        return this;
    }

    long to() {
        return to;
    }

    /**
     * Sets whether to replay a damaged log up to the damage, instead of failing. {@link LogReplay#warnings()} then names the entries that may be
     * missing. The default is false.
     */
    public LogReplayContext salvage(final boolean value) {
        isSalvaging = value;
        return this;
    }

    boolean isSalvaging() {
        return isSalvaging;
    }

    /**
     * Lets a key-value replay go on with a snapshot that has lost pages, if there is no other. Its views then throw for the lost keys.
     *
     * @hidden
     */
    public LogReplayContext allowLostPages() {
        allowsLostPages = true;
        return this;
    }

    boolean allowsLostPages() {
        return allowsLostPages;
    }

    /**
     * Accepts the directory of a single node that is running. What that node deletes meanwhile shows as damage.
     *
     * @hidden
     */
    public LogReplayContext allowWriter() {
        allowsWriter = true;
        return this;
    }

    boolean allowsWriter() {
        return allowsWriter;
    }
}

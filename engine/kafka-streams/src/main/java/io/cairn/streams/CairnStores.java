package io.cairn.streams;

import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.state.HeadersBytesStoreSupplier;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.SessionBytesStoreSupplier;
import org.apache.kafka.streams.state.SessionStore;
import org.apache.kafka.streams.state.VersionedBytesStoreSupplier;
import org.apache.kafka.streams.state.WindowBytesStoreSupplier;
import org.apache.kafka.streams.state.WindowStore;
import org.apache.kafka.streams.state.internals.VersionedKeyValueToBytesStoreAdapter;

import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Creates suppliers of Kafka Streams state stores that are backed by Cairn. Each method replaces the method of
 * {@link org.apache.kafka.streams.state.Stores} that creates the same kind of store on RocksDB.
 *
 * <pre>{@code
 * builder.table("users", Materialized.as(CairnStores.timestampedKeyValueStore("users")));
 * }</pre>
 */
public final class CairnStores {
    private static final String KEY_VALUE_SCOPE = "cairn";
    private static final String WINDOW_SCOPE = "cairn-window";
    private static final String SESSION_SCOPE = "cairn-session";

    private CairnStores() {
    }

    /** Returns a supplier of key-value stores, in place of {@code Stores.persistentKeyValueStore}. */
    public static KeyValueBytesStoreSupplier keyValueStore(final String name) {
        return new KeyValue(checkName(name), () -> new CairnKeyValueStore(name, ValueFormat.PLAIN));
    }

    /** Returns a supplier of timestamped key-value stores, in place of {@code Stores.persistentTimestampedKeyValueStore}. */
    public static KeyValueBytesStoreSupplier timestampedKeyValueStore(final String name) {
        return new KeyValue(checkName(name), () -> new CairnKeyValueStore.Timestamped(name));
    }

    /**
     * Returns a supplier of key-value stores with timestamps and headers, in place of {@code Stores.persistentTimestampedKeyValueStoreWithHeaders}.
     * Requires Kafka 4.3 or later.
     */
    public static KeyValueBytesStoreSupplier timestampedKeyValueStoreWithHeaders(final String name) {
        return new KeyValueWithHeaders(checkNameForHeaders(name));
    }

    /**
     * Returns a supplier of versioned stores, in place of {@code Stores.persistentVersionedKeyValueStore}.
     *
     * @param historyRetention how long a value can still be queried after it was replaced.
     */
    public static VersionedBytesStoreSupplier versionedKeyValueStore(final String name, final Duration historyRetention) {
        return new Versioned(checkName(name), nonNegativeMs(historyRetention, "historyRetention"));
    }

    /**
     * Returns a supplier of window stores, in place of {@code Stores.persistentWindowStore}.
     *
     * @param retentionPeriod how long a window is kept; at least the window size.
     * @param retainDuplicates whether a key may have several values in one window.
     */
    public static WindowBytesStoreSupplier windowStore(
        final String name, final Duration retentionPeriod, final Duration windowSize, final boolean retainDuplicates) {
        return window(windowParameters(name, retentionPeriod, windowSize, retainDuplicates, ValueFormat.PLAIN, Layout.Order.KEY));
    }

    /**
     * Returns a supplier of timestamped window stores, in place of {@code Stores.persistentTimestampedWindowStore}.
     *
     * @param retentionPeriod how long a window is kept; at least the window size.
     * @param retainDuplicates whether a key may have several values in one window.
     */
    public static WindowBytesStoreSupplier timestampedWindowStore(
        final String name, final Duration retentionPeriod, final Duration windowSize, final boolean retainDuplicates) {
        return window(windowParameters(name, retentionPeriod, windowSize, retainDuplicates, ValueFormat.TIMESTAMPED, Layout.Order.KEY));
    }

    /**
     * Returns a supplier of window stores with timestamps and headers, in place of {@code Stores.persistentTimestampedWindowStoreWithHeaders}.
     * Requires Kafka 4.3 or later.
     *
     * @param retentionPeriod how long a window is kept; at least the window size.
     * @param retainDuplicates whether a key may have several values in one window.
     */
    public static WindowBytesStoreSupplier timestampedWindowStoreWithHeaders(
        final String name, final Duration retentionPeriod, final Duration windowSize, final boolean retainDuplicates) {
        return window(
            windowParameters(checkNameForHeaders(name), retentionPeriod, windowSize, retainDuplicates, ValueFormat.HEADERS, Layout.Order.KEY));
    }

    /**
     * Returns a supplier of session stores, in place of {@code Stores.persistentSessionStore}.
     *
     * @param retentionPeriod how long a session is kept after it ends.
     */
    public static SessionBytesStoreSupplier sessionStore(final String name, final Duration retentionPeriod) {
        return session(name, retentionPeriod, ValueFormat.PLAIN, Layout.Order.KEY);
    }

    /**
     * Returns a supplier of session stores with headers, in place of {@code Stores.persistentSessionStoreWithHeaders}. Requires Kafka 4.3 or later.
     *
     * @param retentionPeriod how long a session is kept after it ends.
     */
    public static SessionBytesStoreSupplier sessionStoreWithHeaders(final String name, final Duration retentionPeriod) {
        return session(checkNameForHeaders(name), retentionPeriod, ValueFormat.HEADERS, Layout.Order.KEY);
    }

    private static String checkName(final String name) {
        KafkaRuntime.check();
        return Objects.requireNonNull(name, "name cannot be null");
    }

    private static String checkNameForHeaders(final String name) {
        checkName(name);
        if (!KafkaRuntime.HAS_STORE_OFFSETS) {
            throw new UnsupportedOperationException("Store " + name + " cannot keep headers: that needs Kafka Streams 4.3 or later");
        }
        return name;
    }

    private static long nonNegativeMs(final Duration duration, final String what) {
        final long milliseconds = Objects.requireNonNull(duration, what + " cannot be null").toMillis();
        if (milliseconds < 0) {
            throw new IllegalArgumentException(what + " of " + duration + " is negative");
        }
        return milliseconds;
    }

    static CairnWindowStore.Parameters windowParameters(
        final String name,
        final Duration retentionPeriod,
        final Duration windowSize,
        final boolean retainDuplicates,
        final ValueFormat format,
        final Layout.Order order) {
        final long retentionMs = nonNegativeMs(retentionPeriod, "retentionPeriod");
        final long windowMs = nonNegativeMs(windowSize, "windowSize");
        if (windowMs > retentionMs) {
            throw new IllegalArgumentException(
                "the window store " + name + " keeps windows for " + retentionPeriod + ", less than their size of " + windowSize);
        }
        return new CairnWindowStore.Parameters(
            checkName(name), Layout.segments(Layout.Kind.WINDOWS, format, order, retentionMs), retentionMs, windowMs, retainDuplicates);
    }

    static WindowBytesStoreSupplier window(final CairnWindowStore.Parameters parameters) {
        return window(parameters, () -> CairnWindowStore.create(parameters));
    }

    static WindowBytesStoreSupplier window(final CairnWindowStore.Parameters parameters, final Supplier<WindowStore<Bytes, byte[]>> factory) {
        if (parameters.layout().format() == ValueFormat.HEADERS) {
            return new WindowWithHeaders(parameters, factory);
        }
        return new Window(parameters, factory);
    }

    static SessionBytesStoreSupplier session(final String name, final Duration retentionPeriod, final ValueFormat format, final Layout.Order order) {
        final long retentionMs = nonNegativeMs(retentionPeriod, "retentionPeriod");
        final Layout layout = Layout.segments(Layout.Kind.SESSIONS, format, order, retentionMs);
        if (format == ValueFormat.HEADERS) {
            return new SessionWithHeaders(checkName(name), layout, retentionMs);
        }
        return new Session(checkName(name), layout, retentionMs);
    }

    private record KeyValue(String name, Supplier<KeyValueStore<Bytes, byte[]>> factory) implements KeyValueBytesStoreSupplier {
        @Override
        public KeyValueStore<Bytes, byte[]> get() {
            return factory.get();
        }

        @Override
        public String metricsScope() {
            return KEY_VALUE_SCOPE;
        }
    }

    private record KeyValueWithHeaders(String name) implements KeyValueBytesStoreSupplier, HeadersBytesStoreSupplier {
        @Override
        public KeyValueStore<Bytes, byte[]> get() {
            return new CairnKeyValueStore.WithHeaders(name);
        }

        @Override
        public String metricsScope() {
            return KEY_VALUE_SCOPE;
        }
    }

    private record Versioned(String name, long historyRetentionMs) implements VersionedBytesStoreSupplier {
        @Override
        public KeyValueStore<Bytes, byte[]> get() {
            return new VersionedKeyValueToBytesStoreAdapter(new CairnVersionedStore(name, historyRetentionMs));
        }

        @Override
        public String metricsScope() {
            return KEY_VALUE_SCOPE;
        }
    }

    private static class Window implements WindowBytesStoreSupplier {
        private final CairnWindowStore.Parameters parameters;
        private final Supplier<WindowStore<Bytes, byte[]>> factory;

        Window(final CairnWindowStore.Parameters parameters, final Supplier<WindowStore<Bytes, byte[]>> factory) {
            this.parameters = parameters;
            this.factory = factory;
        }

        @Override
        public String name() {
            return parameters.name();
        }

        @Override
        public WindowStore<Bytes, byte[]> get() {
            return factory.get();
        }

        @Override
        public long segmentIntervalMs() {
            return parameters.layout().intervalMs();
        }

        @Override
        public long windowSize() {
            return parameters.windowMs();
        }

        @Override
        public boolean retainDuplicates() {
            return parameters.isKeepingDuplicates();
        }

        @Override
        public long retentionPeriod() {
            return parameters.retentionMs();
        }

        @Override
        public String metricsScope() {
            return WINDOW_SCOPE;
        }
    }

    private static final class WindowWithHeaders extends Window implements HeadersBytesStoreSupplier {
        WindowWithHeaders(final CairnWindowStore.Parameters parameters, final Supplier<WindowStore<Bytes, byte[]>> factory) {
            super(parameters, factory);
        }
    }

    private interface SessionSupplier extends SessionBytesStoreSupplier {
        Layout layout();

        @Override
        default SessionStore<Bytes, byte[]> get() {
            return CairnSessionStore.create(name(), layout(), retentionPeriod());
        }

        @Override
        default long segmentIntervalMs() {
            return layout().intervalMs();
        }

        @Override
        default String metricsScope() {
            return SESSION_SCOPE;
        }
    }

    private record Session(String name, Layout layout, long retentionPeriod) implements SessionSupplier {
    }

    private record SessionWithHeaders(String name, Layout layout, long retentionPeriod) implements SessionSupplier, HeadersBytesStoreSupplier {
    }
}

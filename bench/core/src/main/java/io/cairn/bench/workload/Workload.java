package io.cairn.bench.workload;

import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.report.Figures;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.fsm.Limits;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The settings of a workload file. Immutable: {@link #withSetting} returns a modified copy. */
public final class Workload implements Cloneable {
    /** Upper limit for each of the settings {@code threads} and {@code writers}. */
    public static final int THREADS_MAX = 1_024;

    static final List<String> KEYS = List.of(
        "keys", "key.size", "key.order", "series", "value.size", "value.kind", "distribution", "mix", "scan.rows", "multiget.keys", "batch.size",
        "transaction.keys", "ttl", "threads", "writers", "writers.call", "writers.keys", "cache", "rate", "duration", "warmup", "durability");

    private static final int KEYS_MAX = 2_000_000_000;
    private static final int ROWS_MAX = 10_000;
    private static final int TRANSACTION_KEYS_MAX = 100;
    private static final int SERIES_MAX = 1_000_000;
    private static final int CACHE_BYTES_MIN = 1 << 20;
    private static final int CACHE_BYTES_MAX = 1 << 30;
    private static final int ASCENDING_KEY_BYTES = 32;
    private static final long TIME_TO_LIVE_NS_MAX = TimeUnit.DAYS.toNanos(365);
    private static final long DURATION_NS_MIN = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long DURATION_NS_MAX = TimeUnit.HOURS.toNanos(24);
    private static final long DEFAULT_WARM_UP_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    private enum ValueKind {
        RANDOM, JSON
    }

    private enum KeyOrder {
        SCATTERED, ASCENDING
    }

    private enum Access {
        UNIFORM, ZIPFIAN, SEQUENTIAL, OLDEST
    }

    private enum WriterKeys {
        SAME, SEPARATE
    }

    private final String name;
    private int keys = 1_000_000;
    /** The shortest and longest key, or null for the default. */
    private int[] keyBytes;
    private KeyOrder keyOrder = KeyOrder.SCATTERED;
    private ValueSizes valueSizes = ValueSizes.SERVICE;
    private ValueKind valueKind = ValueKind.RANDOM;
    private Access distribution = Access.UNIFORM;
    private Mix mix = Mix.parse("get");
    private int scanRows = 50;
    private int batchPuts = 10;
    private int transactionKeys = 1;
    private long timeToLiveNs;
    private List<Integer> threads = List.of(1);
    private int writers;
    private Mix.Operation writersCall = Mix.Operation.PUT;
    private WriterKeys writersKeys = WriterKeys.SAME;
    private int series = 1;
    private int multiGetKeys = 100;
    private int cacheBytes;
    private List<Long> rates = List.of(0L);
    private long durationNs = TimeUnit.SECONDS.toNanos(10);
    private Long warmUpNs;
    private Durability durability;

    /** Creates a workload with default settings. */
    Workload(final String name) {
        this.name = name;
    }

    /** Returns a workload of blocking puts, with all other settings at their defaults. */
    public static Workload ofPuts() {
        return new Workload("puts").withSetting("mix", "put");
    }

    /** Returns a workload of a custom state machine's commands and queries. It has no keys or values of its own. */
    public static Workload ofMachine(final String name, final int queryPercent) {
        final Workload workload = new Workload(name);
        workload.keys = 1;
        workload.mix = Mix.ofMachine(queryPercent);
        return workload;
    }

    /** Returns true for a workload from {@link #ofMachine}. */
    public boolean isOfMachine() {
        return uses(Mix.Operation.COMMAND) || uses(Mix.Operation.QUERY);
    }

    /** Returns a shallow copy, which is enough because no value of a field is ever modified. */
    private Workload copy() {
        try {
            return (Workload) clone();
        } catch (final CloneNotSupportedException ex) {
            throw new AssertionError(ex);
        }
    }

    /**
     * Returns a copy with one setting changed.
     *
     * @param value the new value, whose string form is parsed as in a workload file, or null to change nothing.
     * @throws IllegalArgumentException if the value is invalid. The message omits the key and value, so that the caller can add them.
     */
    public Workload withSetting(final String key, final Object value) {
        if (value == null) {
            return this;
        }
        final Workload copy = copy();
        copy.set(key, value.toString().toLowerCase(Locale.ROOT));
        return copy;
    }

    /** Returns a copy with a different warm-up and duration. The minimum duration of a workload file is not enforced. */
    public Workload withDurations(final long newWarmUpNs, final long newDurationNs) {
        final Workload copy = copy();
        copy.warmUpNs = newWarmUpNs;
        copy.durationNs = newDurationNs;
        return copy;
    }

    private void set(final String key, final String text) {
        switch (key) {
            case "keys" -> keys = (int) Notation.count(text, 1, KEYS_MAX);
            case "key.size" -> keyBytes = Notation.sizeRange(text, SizedKeys.BYTES_MIN, SizedKeys.BYTES_MAX);
            case "key.order" -> keyOrder = Notation.choice(text, KeyOrder.values());
            case "value.size" -> valueSizes = ValueSizes.parse(text);
            case "value.kind" -> valueKind = Notation.choice(text, ValueKind.values());
            case "distribution" -> distribution = Notation.choice(text, Access.values());
            case "mix" -> mix = Mix.parse(text);
            case "scan.rows" -> scanRows = (int) Notation.count(text, 1, ROWS_MAX);
            case "batch.size" -> batchPuts = (int) Notation.count(text, 1, Limits.BATCH_OPERATIONS_MAX);
            case "transaction.keys" -> transactionKeys = (int) Notation.count(text, 1, TRANSACTION_KEYS_MAX);
            case "ttl" -> timeToLiveNs = text.matches("none|0 ?[a-z]*") ? 0 : Notation.durationNs(text, DURATION_NS_MIN, TIME_TO_LIVE_NS_MAX);
            case "threads" -> threads = parseThreads(text);
            case "writers" -> writers = (int) Notation.count(text, 0, THREADS_MAX);
            case "writers.call" -> writersCall = Notation.choice(text, new Mix.Operation[] {Mix.Operation.PUT, Mix.Operation.PUTASYNC});
            case "writers.keys" -> writersKeys = Notation.choice(text, WriterKeys.values());
            case "series" -> series = (int) Notation.count(text, 1, SERIES_MAX);
            case "multiget.keys" -> multiGetKeys = (int) Notation.count(text, 1, ROWS_MAX);
            case "cache" -> cacheBytes = parseCache(text);
            case "rate" -> rates = Rates.parse(text);
            case "duration" -> durationNs = Notation.durationNs(text, DURATION_NS_MIN, DURATION_NS_MAX);
            case "warmup" -> warmUpNs = Notation.durationNs(text, 0, DURATION_NS_MAX);
            case "durability" -> durability = Notation.choice(text, Durability.values());
            default -> throw new IllegalArgumentException("unknown key " + key);
        }
    }

    private static List<Integer> parseThreads(final String text) {
        Notation.require(!text.matches(".*\\d,0.*"), "a comma separates thread counts; write each without one");
        return Stream.of(text.split(" ?[,;] ?", -1)).map(count -> (int) Notation.count(count, 1, THREADS_MAX)).distinct().toList();
    }

    private static int parseCache(final String text) {
        final int[] ends = Notation.sizeRange(text, CACHE_BYTES_MIN, CACHE_BYTES_MAX);
        Notation.require(ends[0] == ends[1], "expected one size, such as 32m");
        return ends[0];
    }

    /** Returns all applicable settings, formatted as in a workload file. */
    public Map<String, String> settings() {
        final Map<String, String> settings = new LinkedHashMap<>();
        settings.put("keys", String.valueOf(keys));
        if (keyBytes != null) {
            settings.put("key.size", keyBytes[0] + (keyBytes[0] == keyBytes[1] ? "" : "-" + keyBytes[1]));
        }
        if (isAscending()) {
            settings.put("key.order", Figures.name(keyOrder));
        }
        if (hasSeries()) {
            settings.put("series", String.valueOf(series));
        }
        settings.put("value.size", valueSizes.toString());
        settings.put("value.kind", Figures.name(valueKind));
        settings.put("distribution", Figures.name(distribution));
        settings.put("mix", mix.toString());
        if (uses(Mix.Operation.SCAN) || uses(Mix.Operation.ITERATE)) {
            settings.put("scan.rows", String.valueOf(scanRows));
        }
        if (uses(Mix.Operation.MULTIGET)) {
            settings.put("multiget.keys", String.valueOf(multiGetKeys));
        }
        if (mix.share(Mix.Operation.BATCH) > 0) {
            settings.put("batch.size", String.valueOf(batchPuts));
        }
        if (transactionKeys > 1) {
            settings.put("transaction.keys", String.valueOf(transactionKeys));
        }
        if (timeToLiveNs > 0) {
            settings.put("ttl", Notation.duration(timeToLiveNs));
        }
        settings.put("threads", threads.stream().map(String::valueOf).collect(Collectors.joining(", ")));
        if (writers > 0) {
            settings.put("writers", String.valueOf(writers));
        }
        if (writersCall != Mix.Operation.PUT) {
            settings.put("writers.call", Figures.name(writersCall));
        }
        if (hasSeparateWriterKeys()) {
            settings.put("writers.keys", Figures.name(writersKeys));
        }
        if (cacheBytes > 0) {
            settings.put("cache", String.valueOf(cacheBytes));
        }
        settings.put("rate", rates.stream().map(rate -> rate == 0 ? "max" : rate + "/s").collect(Collectors.joining(", ")));
        settings.put("duration", Notation.duration(durationNs));
        settings.put("warmup", Notation.duration(warmUpNs()));
        if (durability != null) {
            settings.put("durability", Figures.name(durability));
        }
        if (isOfMachine()) {
            List.of("keys", "value.size", "value.kind", "distribution").forEach(settings::remove);
        }
        return settings;
    }

    /** Returns the name of the built-in workload or of the workload file. */
    public String name() {
        return name;
    }

    public int keys() {
        return keys;
    }

    public ValueSizes valueSizes() {
        return valueSizes;
    }

    /** Returns the approximate total size of all keys and values. */
    public long stateBytes() {
        return (hasSeparateWriterKeys() ? 2L : 1L) * keys * (keyBytesMax() + valueSizes.meanBytes());
    }

    /** Creates a key and value generator for one thread. */
    public ServiceData newData(final long seed) {
        return new ServiceData(seed, valueSizes, valueKind == ValueKind.JSON, newKeys());
    }

    /** Creates a key generator for one thread, or returns null for the keys of the service workload. */
    SizedKeys newKeys() {
        if (keyBytes == null) {
            return isAscending() ? new SizedKeys(ASCENDING_KEY_BYTES, ASCENDING_KEY_BYTES, true, series) : null;
        }
        return new SizedKeys(keyBytes[0], keyBytes[1], isAscending(), series);
    }

    /** Returns an upper bound on the length of a key. */
    public int keyBytesMax() {
        return (keyBytes == null ? ServiceData.KEY_BYTES_MAX : keyBytes[1]) + (hasPrefixedKeys() ? 1 : 0);
    }

    boolean isAscending() {
        return keyOrder == KeyOrder.ASCENDING;
    }

    boolean hasSeries() {
        return series > 1;
    }

    boolean hasSeparateWriterKeys() {
        return writersKeys == WriterKeys.SEPARATE;
    }

    /** Returns true if counters or the writers add keys of their own, which are the loaded ones behind one more byte. */
    boolean hasPrefixedKeys() {
        return hasSeparateWriterKeys() || uses(Mix.Operation.INCREMENT);
    }

    /** Returns true if the mix or the writers make this call. */
    public boolean uses(final Mix.Operation operation) {
        final boolean isUsedByWriters = writers > 0 && writersCall == operation;
        return isUsedByWriters || mix.share(operation) > 0;
    }

    Mix.Operation writersCall() {
        return writersCall;
    }

    int multiGetKeys() {
        return multiGetKeys;
    }

    /** Returns the memory in which a store may cache data, or 0 if the store decides. */
    public long cacheBytes() {
        return cacheBytes;
    }

    /** Returns a mutable copy of Cairn's settings, with the workload's cache size unless they have their own. */
    public Map<String, String> withCacheSize(final Map<String, String> engineSettings) {
        final Map<String, String> all = new LinkedHashMap<>(engineSettings);
        if (cacheBytes > 0) {
            all.putIfAbsent(ConfigKeys.STATE_CACHE_SIZE.name(), String.valueOf(cacheBytes));
        }
        return all;
    }

    boolean readsOldest() {
        return distribution == Access.OLDEST;
    }

    /** Returns true if keys are deleted or expire. */
    boolean removesKeys() {
        return timeToLiveNs > 0 || mix.share(Mix.Operation.DELETE) > 0;
    }

    /** Returns the time to live of every write, or null if keys do not expire. */
    public Duration timeToLive() {
        return timeToLiveNs == 0 ? null : Duration.ofNanos(timeToLiveNs);
    }

    public int batchPuts() {
        return batchPuts;
    }

    public int transactionKeys() {
        return transactionKeys;
    }

    KeyChooser.Distribution distribution() {
        return readsOldest() ? KeyChooser.Distribution.UNIFORM : KeyChooser.Distribution.valueOf(distribution.name());
    }

    public Mix mix() {
        return mix;
    }

    int scanRows() {
        return scanRows;
    }

    /** Returns the thread counts with which the mix is run. Each count is measured separately. */
    public List<Integer> threads() {
        return threads;
    }

    /** Returns the number of additional threads that put as fast as possible. */
    public int writers() {
        return writers;
    }

    public boolean hasWrites() {
        return writers > 0 || mix.writeShare() > 0;
    }

    /**
     * Returns the total calls per second of the threads that run the mix, or 0 for a closed loop.
     *
     * @throws IllegalArgumentException if the workload has several rates; see {@link #atEachRate}.
     */
    public long rate() {
        if (hasSeveralRates()) {
            throw new IllegalArgumentException(name + " has several rates: choose one with --rate");
        }
        return rates.get(0);
    }

    public boolean hasSeveralRates() {
        return rates.size() > 1;
    }

    /** Returns a copy for each rate, in ascending order, with the closed loop last. */
    public List<Workload> atEachRate() {
        return rates.stream().map(rate -> withSetting("rate", rate == 0 ? "max" : rate)).toList();
    }

    /** Returns how many of the calls per second of the {@link #rate} are writes. */
    public long writeRate() {
        return (long) Math.ceil(rate() * mix.writeShare());
    }

    public long durationNs() {
        return durationNs;
    }

    /** Returns the length of the unrecorded warm-up, by default half the duration and at most 10 s. */
    public long warmUpNs() {
        return warmUpNs != null ? warmUpNs : Math.min(durationNs / 2, DEFAULT_WARM_UP_NS_MAX);
    }

    /** Returns the durability, or null if Cairn's configuration decides. */
    public Durability durability() {
        return durability;
    }

    /** Returns true if a put waits for an fsync, which is the default. */
    public boolean isSynced() {
        return durability == null || durability == Durability.GROUP;
    }
}

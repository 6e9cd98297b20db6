package io.cairn.engine.client;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EventStream;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.lease.ElectionObserver;
import io.cairn.engine.lease.FencedLock;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.PrefixCache;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The list of a remote client's public methods, and a prepared call of each overload that needs the cluster. */
final class RemoteCalls implements AutoCloseable {
    /** For each type, the methods that need the cluster, and then those that do not or are reached through others. */
    static final List<Api> LIST = List.of(
        new Api(CairnClient.class, "admin adminAsync administer digest newSessionClient position queryWithPosition",
            "connect unconnected keyValueStore machineClient newClient subscribe subscribeEvents doWork historyId isOpen refusal lastError"),
        new Api(KeyValueStore.class, """
            put putAsync putAll putIfAbsent putIfAbsentAsync compareAndSet compareAndSetAsync increment incrementAsync delete deleteAsync
            deleteRange deleteRangeAsync write writeAsync get getAsync getRow getRowAsync multiGet multiGetAsync scan scanAsync page pageAsync
            pageKeys scanKeys iterate count countAsync estimateSize table tableAsync createTable createTableAsync dropTable dropTableAsync tableNames
            tableNamesAsync transaction speculativeTransaction runTransaction pin sync exportTo importFrom call getInto deleteKey
            containsKey exportTablesTo importTablesFrom""",
            "name id store await begin bulkLoader withTimeout"),
        new Api(MachineClient.class, "command commandAsync query queryAsync", "await"),
        new Api(TypedTable.class, """
            count estimateSize put putAll putIfAbsent compareAndSet increment get containsKey first last floor ceiling getRow multiGet delete
            deleteRange scan scanKeys stream streamKeys asMap indexNames dropIndex invalidateIndexes iterate forEach forEachWithPosition""",
            "raw keys values by in watch"),
        new Api(TableIndex.class, "get findAll scan count page deleteRange stream distinctKeys isComplete build rebuild check", "in"),
        new Api(OpenTransaction.class, "get getRow multiGet scan count iterate putKeepingExpiry putWithExpiryOf increment commit getInto",
            "table unchecked put putLeased requireLease delete deleteKey deleteRange commitIndex"),
        new Api(RowIterator.class, "seek forEachRemaining", "hasNext next remove index position"),
        new Api(BulkLoader.class, "put putUntil finish", "progress abort"),
        new Api(AsyncKeyValue.class, """
            put get delete putIfAbsent compareAndSet increment deleteRange scan write createTable dropTable tableByName listTables command query""",
            "poll inFlight explain"),
        new Api(ChangeStream.class, "poll", "historyId requireHistory sessionId serial nextIndex position term requireTerm"),
        new Api(EventStream.class, "poll", "historyId requireHistory nextIndex position term requireTerm"),
        new Api(Leases.class, "grant list status forEachKey revoke observe", "of leaseOf"),
        new Api(Lease.class, "put lock tryLock campaign", "id timeToLive state onStateChange"),
        new Api(FencedLock.class, "fence", "token lease state onStateChange"),
        new Api(PrefixCache.class, "open", "get toMap staleness isStale failure"),
        new Api(ElectionObserver.class, "", "leader isStale"));
    static final byte[] KEY = {'k'};

    private static final Index<String, String> INDEX = Index.unique("value", KeyCodec.STRING, value -> value);

    final List<Call> calls = new ArrayList<>();

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final byte[] export;
    private final KeyValueStore store;
    private final Duration timeout;
    private String endpoint;

    record Api(Class<?> type, String remote, String local) {
        Stream<Method> remoteMethods() {
            return Stream.of(type.getMethods()).filter(method -> has(remote, method));
        }

        Stream<Method> unlistedMethods() {
            return Stream.of(type.getMethods()).filter(method -> method.getDeclaringClass() != Object.class)
                .filter(method -> !has(remote + " " + local + " close equals hashCode toString", method));
        }

        private static boolean has(final String names, final Method method) {
            return List.of(names.split("\\s+")).contains(method.getName());
        }
    }

    record Call(String name, Callable<Object> body) {
    }

    static List<Method> unlistedMethods() {
        return LIST.stream().flatMap(Api::unlistedMethods).toList();
    }

    /** Prepares the calls of a store, and of all that it returns. Its default table must have more than eight rows. */
    RemoteCalls(final KeyValueStore store, final Duration timeout) throws IOException {
        this(store, timeout, exportOf(store), call -> "typed");
    }

    /**
     * @param export what an import reads.
     * @param tables gives the name of the typed table for the name of a method.
     */
    RemoteCalls(final KeyValueStore store, final Duration timeout, final byte[] export, final UnaryOperator<String> tables) {
        this.store = store;
        this.timeout = timeout;
        this.export = export;
        final Map<String, TypedTable<String, String>> typed = new HashMap<>();
        final Function<Method, TypedTable<String, String>> typedFor = method ->
            typed.computeIfAbsent(tables.apply(method.getName()), name -> store.table(name, KeyCodec.STRING, KeyCodec.STRING, List.of(INDEX)));
        add(KeyValueStore.class, () -> store);
        addForEach(TypedTable.class, typedFor::apply);
        addForEach(TableIndex.class, method -> typedFor.apply(method).by(INDEX));
        add(OpenTransaction.class, () -> {
            final OpenTransaction transaction = own(store.begin());
            transaction.put(new byte[] {'t'}, KEY);
            return transaction;
        });
        add(RowIterator.class, () -> {
            final RowIterator rows = own(store.iterate(KeyRange.all()));
            rows.seek(new byte[1]);
            return rows;
        });
        add(BulkLoader.class, () -> {
            final BulkLoader loader = store.bulkLoader();
            opened.add(loader::abort);
            return loader;
        });
        final KeyValueStore pinned = own(store.pin());
        calls.add(new Call("pinned.get", () -> pinned.get(KEY)));
        calls.add(new Call("pinned.count", pinned::count));
        calls.add(new Call("pinned.tableNames", pinned::tableNames));
        calls.add(new Call("pinned.iterate", () -> pinned.iterate(KeyRange.all())));
    }

    static byte[] exportOf(final KeyValueStore store) throws IOException {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        store.exportTo(out);
        return out.toByteArray();
    }

    /** Adds the calls that no store leads to. */
    RemoteCalls with(final CairnClient client, final String memberEndpoint, final Path backup) throws InterruptedException {
        endpoint = memberEndpoint;
        final Leases leases = own(Leases.of(client));
        final Lease lease = leases.grant(Duration.ofHours(1));
        final FencedLock lock = lease.lock("held by " + lease.id());
        add(CairnClient.class, () -> client);
        add(MachineClient.class, () -> own(client.machineClient()));
        add(ChangeStream.class, () -> own(client.subscribe(Integer.MAX_VALUE).requireHistory(client.historyId())));
        add(EventStream.class, () -> own(client.subscribeEvents(Integer.MAX_VALUE, KEY).requireHistory(client.historyId())));
        add(Leases.class, () -> leases);
        add(Lease.class, () -> lease);
        add(FencedLock.class, () -> lock);
        calls.add(new Call("PrefixCache.open", () -> PrefixCache.open(client, store, KEY, cache -> { })));
        calls.add(new Call("Backup.take", () -> new Backup(backup).take(client)));
        final AsyncKeyValue polled = own(client.newClient());
        calls.add(new Call("AsyncKeyValue", () -> sendAllAndPoll(polled)));
        return this;
    }

    private Object sendAllAndPoll(final AsyncKeyValue client) throws Exception {
        for (final Method method : methodsOf(AsyncKeyValue.class)) {
            invoke(client, method);
        }
        while (client.inFlight() > 0 && !Thread.currentThread().isInterrupted()) {
            client.poll((id, status, index, body, offset, length) -> { }, 1, Long.MAX_VALUE);
        }
        return null;
    }

    private <T extends AutoCloseable> T own(final T resource) {
        opened.add(resource);
        return resource;
    }

    private static List<Method> methodsOf(final Class<?> type) {
        return LIST.stream().filter(api -> api.type() == type).flatMap(Api::remoteMethods).toList();
    }

    private <T> void add(final Class<T> type, final Supplier<T> subjects) {
        addForEach(type, method -> subjects.get());
    }

    private <T> void addForEach(final Class<T> type, final Function<Method, T> subjects) {
        for (final Method method : methodsOf(type)) {
            final T subject = subjects.apply(method);
            calls.add(new Call(type.getSimpleName() + "." + method.getName(), () -> invoke(subject, method)));
        }
    }

    /** Also uses a result that is lazy. */
    private Object invoke(final Object subject, final Method method) throws Exception {
        final Object result;
        final boolean needsNumbers = subject instanceof TypedTable && "increment".equals(method.getName());
        final Object target = needsNumbers ? new TypedTable<>(store, KeyCodec.STRING, Codec.DECIMAL) : subject;
        try {
            result = method.invoke(target, Stream.of(method.getParameters()).map(parameter -> argument(subject, method, parameter)).toArray());
        } catch (final InvocationTargetException ex) {
            throw ex.getCause() instanceof Exception cause ? cause : ex;
        }
        if (result instanceof Stream<?> stream) {
            return stream.toList();
        }
        if (result instanceof RowIterator rows) {
            try (rows) {
                return rows.hasNext();
            }
        }
        return result instanceof Map<?, ?> map ? map.remove("k") : result;
    }

    private Object argument(final Object subject, final Method method, final Parameter parameter) {
        final String name = method.getName();
        final boolean isTyped = subject instanceof TypedTable;
        return switch (parameter.getType().getSimpleName()) {
            case "byte[]" -> bytesFor(name);
            case "Object" -> "increment".equals(name) ? "n" : "k";
            case "String" -> textFor(name);
            case "int" -> 1;
            case "long" -> name.startsWith("increment") ? 1L : LeaseRules.idOf(1);
            case "boolean" -> true;
            case "Duration" -> "grant".equals(name) ? Duration.ofHours(1) : timeout;
            case "KeyRange" -> KeyRange.all();
            case "WriteBatch" -> "fence".equals(name) ? new WriteBatch() : new WriteBatch().put(KEY, KEY);
            case "List" -> "table".equals(name) ? List.of(INDEX) : List.of(isTyped ? "k" : KEY);
            case "Collection" -> List.of(KeyValueStore.DEFAULT_TABLE);
            case "Map" -> isTyped ? Map.of("k", "k") : Map.of(KEY, KEY);
            case "Iterable" -> List.of(isTyped ? Map.entry("k", "k") : new KeyValueTable.Row(KEY, KEY));
            case "KeyCodec", "Codec" -> KeyCodec.STRING;
            case "KeyValueTable" -> store;
            case "TypedTable" -> new TypedTable<>(store, KeyCodec.STRING, KeyCodec.STRING);
            case "Transaction" -> subject instanceof Transaction ? subject : store.begin();
            case "Function" -> (Function<Object, Object>)RemoteCalls::read;
            case "Consumer" -> (Consumer<Object>)RemoteCalls::read;
            case "BiConsumer" -> (BiConsumer<Object, Object>)(key, value) -> { };
            case "ObjIntConsumer" -> (ObjIntConsumer<Object>)(key, table) -> { };
            case "Handler" -> (ChangeStream.Handler)(index, term, timeMs, command, offset, length) -> { };
            case "InputStream" -> new ByteArrayInputStream(export);
            case "OutputStream" -> OutputStream.nullOutputStream();
            case "AdminRequest" -> AdminRequest.withOperation(AdminRequest.STATUS);
            case "DirectBuffer", "MutableDirectBuffer" -> new UnsafeBuffer(new byte[2]);
            case "Bytes" -> new Bytes().wrap(new UnsafeBuffer(KEY), 0, 1);
            case "ScanRange" -> new ScanRange();
            default -> throw new AssertionError("add an argument for " + method);
        };
    }

    private String textFor(final String method) {
        return switch (method) {
            case "page" -> null;
            // Other calls keep dropping the spare table, so a lookup might never find it.
            case "tableAsync" -> KeyValueStore.CODECS_TABLE;
            default -> method.startsWith("admin") ? endpoint : "spare";
        };
    }

    private static byte[] bytesFor(final String method) {
        final UnsafeBuffer request = new UnsafeBuffer(new byte[64]);
        if (method.startsWith("query")) {
            return Arrays.copyOf(request.byteArray(), new KeyValueCommands().encodeCount(request, 0, KeyValueCommands.DEFAULT_TABLE));
        }
        if (method.startsWith("command")) {
            final int length = new KeyValueCommands().encodeDelete(request, 0, KeyValueCommands.DEFAULT_TABLE, new UnsafeBuffer(KEY), 0, KEY.length);
            return Arrays.copyOf(request.byteArray(), length);
        }
        return method.startsWith("increment") ? new byte[] {'n'} : KEY;
    }

    private static CompletableFuture<byte[]> read(final Object source) {
        if (source instanceof Transaction transaction) {
            transaction.get(KEY);
        }
        return source instanceof KeyValueTable table ? table.getAsync(KEY) : null;
    }

    @Override
    public void close() {
        CloseHelper.closeAll(opened);
    }
}

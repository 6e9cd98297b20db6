package io.cairn.engine.embedded;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.table.StoredTables;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.Reply;
import io.cairn.fsm.ScanRange;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Array;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The child JVM of {@link GoneMemoryTest}. Calls every public method of every object that an application can get from an engine or a client: while it
 * is open, after it is closed, and while another thread closes it. Returned objects are found by reflection, so new methods and types are included
 * automatically.
 *
 * <p>Each call must return or throw, and each future must complete. A call that uses freed memory crashes the JVM, which is why this runs in its own.
 */
final class EveryMethod {
    private static final long PATIENCE_S = 30;
    private static final int ROUNDS = 3;

    private final Map<Class<?>, Object> found = new LinkedHashMap<>();
    private final ExecutorService caller = Executors.newSingleThreadExecutor(task -> {
        final Thread thread = new Thread(task, "caller");
        thread.setDaemon(true);
        return thread;
    });
    private final StorageEngine engine;
    private final AutoCloseable root;
    private int calls;

    private EveryMethod(final StorageEngine engine, final AutoCloseable root) {
        this.engine = engine;
        this.root = root;
    }

    public static void main(final String[] args) throws Exception {
        final Path dir = Path.of(args[1]);
        if ("member".equals(args[0])) {
            walkClient(dir);
        } else {
            walkEngine(args[0], dir);
            for (int round = 0; round < ROUNDS; round++) {
                race(args[0], dir, round);
            }
        }
        System.exit(0);
    }

    private static StorageEngine launch(final String mode, final Path dir) {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode)
            .set("wal.segment.size", "1m").set("wal.record.max", "64k").set("reply.ring.size", "1m").set("ingress.ring.size", "1m"));
    }

    private static void walkEngine(final String mode, final Path dir) throws Exception {
        final StorageEngine engine = launch(mode, dir);
        final EveryMethod walk = new EveryMethod(engine, engine);
        walk.discover();
        walk.add(CountersView.open(dir.resolve("counters.dat")));
        walk.closeAndCall();
        final EveryMethod replay = new EveryMethod(null, LogReplay.open(new LogReplayContext().dataDirectory(dir)));
        replay.discover();
        replay.closeAndCall();
        final EveryMethod readOnly = new EveryMethod(null, Cairn.openReadOnly(dir));
        readOnly.discover();
        readOnly.closeAndCall();
    }

    private static void walkClient(final Path dir) throws Exception {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            for (final boolean isInvoker : new boolean[] {false, true}) {
                final CairnClient client = CairnClient.connect(members.context().invoker(isInvoker).timeout(Duration.ofSeconds(3)));
                final EveryMethod walk = new EveryMethod(members.engine(0), client);
                walk.discover();
                walk.closeAndCall();
            }
        }
    }

    private void add(final Object object) {
        found.putIfAbsent(object.getClass(), object);
    }

    /** From the root on, whatever a method returns: one of each class. */
    private void discover() throws Exception {
        add(root);
        for (int i = 0; i < found.size(); i++) {
            final Object object = new ArrayList<>(found.values()).get(i);
            for (final Method method : methods(object)) {
                final Object result = call(object, method, 1);
                if (result != null && isWalked(result.getClass())) {
                    add(result);
                }
            }
        }
    }

    private static boolean isWalked(final Class<?> type) {
        return type.getName().startsWith("io.cairn.") && !type.isEnum() && !type.isRecord() && type != TypedTable.class &&
            type != StoredTables.class;
    }

    /** The root first: what it gave away is then used without it; then each of the others, and all again. */
    private void closeAndCall() throws Exception {
        await("close", caller.submit(() -> {
            root.close();
            return null;
        }));
        callAll();
        for (final Object object : found.values()) {
            if (object instanceof AutoCloseable closeable) {
                await(object.getClass() + ".close", caller.submit(() -> {
                    closeable.close();
                    return null;
                }));
            }
        }
        callAll();
        for (final Object object : found.values()) {
            System.out.println("called " + object.getClass().getSimpleName());
        }
        System.out.println(calls + " calls");
    }

    private void callAll() throws Exception {
        for (final Object object : found.values()) {
            for (final Method method : methods(object)) {
                call(object, method, 0);
                call(object, method, 1);
            }
        }
    }

    private static List<Method> methods(final Object object) {
        final List<Method> methods = new ArrayList<>();
        for (final Method method : object.getClass().getMethods()) {
            if (Object.class != method.getDeclaringClass() && !Modifier.isStatic(method.getModifiers()) && !isGenericBridge(method) &&
                !"close".equals(method.getName())) {
                method.setAccessible(true);
                methods.add(method);
            }
        }
        methods.sort(Comparator.comparing(Method::toString));
        return methods;
    }

    /** The other bridges expose the methods of a superclass that is not public. */
    private static boolean isGenericBridge(final Method method) {
        return method.isBridge() && Arrays.stream(method.getDeclaringClass().getMethods()).anyMatch(
            other -> !other.isBridge() && other.getName().equals(method.getName()) && other.getParameterCount() == method.getParameterCount());
    }

    private Object call(final Object object, final Method method, final int number) throws Exception {
        calls++;
        final Object result = await(method.toString(), caller.submit(() -> invoke(object, method, number)));
        return result instanceof CompletableFuture<?> future ? await(method + ": its future", caller.submit(() -> complete(object, future))) : result;
    }

    /** In invoker mode nobody else does the work, nor takes the answers. */
    private Object complete(final Object object, final CompletableFuture<?> future) {
        final CompletableFuture<Object> completed = future.handle((result, failure) -> result);
        while (!completed.isDone()) {
            if (object instanceof KeyValueTable table) {
                table.await(completed);
            } else if (object instanceof MachineClient client) {
                client.await(completed);
            } else {
                drive();
            }
        }
        return completed.join();
    }

    private void drive() {
        try {
            if (root instanceof CairnClient client) {
                client.doWork();
            } else if (engine != null) {
                engine.doWork();
            }
        } catch (final RuntimeException ex) {
            // It is closed.
        }
    }

    private static Object await(final String what, final Future<?> future) throws Exception {
        try {
            return future.get(PATIENCE_S, TimeUnit.SECONDS);
        } catch (final TimeoutException ex) {
            throw new IllegalStateException(what + " did not come back" + stacks(), ex);
        } catch (final ExecutionException ex) {
            throw new IllegalStateException(what, ex.getCause());
        }
    }

    /** Where everybody stands, for who has to find out why. */
    private static String stacks() {
        final StringBuilder text = new StringBuilder();
        Thread.getAllStackTraces().forEach((thread, trace) -> {
            if (thread.getName().startsWith("cairn") || thread.getName().startsWith("caller")) {
                text.append("\n").append(thread.getName());
                Arrays.stream(trace).limit(12).forEach(frame -> text.append("\n    at ").append(frame));
            }
        });
        return text.append("\n").toString();
    }

    private Object invoke(final Object object, final Method method, final int number) throws Exception {
        final Class<?>[] types = method.getParameterTypes();
        final Object[] arguments = new Object[types.length];
        for (int i = 0; i < types.length; i++) {
            arguments[i] = argument(types[i], number);
        }
        try {
            return method.invoke(object, arguments);
        } catch (final InvocationTargetException ex) {
            // An exception is an answer, but for what says that this program ran over something.
            if (ex.getCause() instanceof InternalError) {
                throw ex;
            }
            return null;
        }
    }

    private Object argument(final Class<?> type, final int number) {
        final Map<Class<?>, Object> known = Map.ofEntries(
            Map.entry(int.class, number), Map.entry(long.class, (long)number), Map.entry(boolean.class, number != 0),
            Map.entry(byte[].class, new byte[] {'k'}), Map.entry(String.class, "name"), Map.entry(Duration.class, Duration.ofSeconds(1)),
            Map.entry(DirectBuffer.class, new UnsafeBuffer(new byte[64])), Map.entry(MutableDirectBuffer.class, new UnsafeBuffer(new byte[64])),
            Map.entry(Bytes.class, new Bytes().wrap(new UnsafeBuffer(new byte[] {'k'}), 0, 1)), Map.entry(ScanRange.class, new ScanRange()),
            Map.entry(KeyRange.class, KeyRange.all()), Map.entry(Reply.class, new Reply().wrap(new UnsafeBuffer(new byte[4096]), 0, 4096)),
            Map.entry(CompletableFuture.class, CompletableFuture.completedFuture(null)), Map.entry(Path.class, Path.of("name")),
            Map.entry(Backup.class, new Backup(Path.of("name"))), Map.entry(KeyCodec.class, KeyCodec.BYTES), Map.entry(Codec.class, Codec.BYTES),
            Map.entry(InputStream.class, InputStream.nullInputStream()), Map.entry(OutputStream.class, OutputStream.nullOutputStream()));
        if (known.containsKey(type)) {
            return known.get(type);
        }
        if (WriteBatch.class == type) {
            return new WriteBatch().put(new byte[] {'k'}, new byte[1]);
        }
        if (StreamRead.class == type) {
            return new StreamRead(Thread.currentThread(), number != 0);
        }
        if (Checkpoint.class == type) {
            return new Checkpoint(Path.of("name"));
        }
        if (BulkLoader.Options.class == type) {
            return BulkLoader.Options.DEFAULT;
        }
        if (TypedTable.class == type) {
            return new TypedTable<>((KeyValueTable)argument(KeyValueTable.class, number), KeyCodec.BYTES, Codec.BYTES);
        }
        if (Object.class == type) {
            return known.get(byte[].class);
        }
        if (StreamPosition.class == type) {
            return found.getOrDefault(type, new StreamPosition(1, 0, 0));
        }
        if (ReadView.class == type) {
            return found.get(type);
        }
        if (SessionIdentity.class == type) {
            return null;
        }
        if (AdminRequest.class == type) {
            return AdminRequest.withOperation(AdminRequest.STATUS);
        }
        if (ConfigKey.class == type) {
            return ConfigKeys.DURABILITY;
        }
        if (Class.class == type) {
            return Durability.class;
        }
        if (type.isEnum()) {
            return type.getEnumConstants()[0];
        }
        if (type.isInterface()) {
            return Proxy.newProxyInstance(EveryMethod.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) ->
                method.getReturnType().isPrimitive() && void.class != method.getReturnType() ?
                    Array.get(Array.newInstance(method.getReturnType(), 1), 0) : null);
        }
        throw new IllegalStateException("say here what to call a method with that takes a " + type);
    }

    /** One thread uses each object, as it may; another closes them, the engine first or last. */
    private static void race(final String mode, final Path dir, final int round) throws Exception {
        final StorageEngine engine = launch(mode, dir);
        final EveryMethod walk = new EveryMethod(engine, engine);
        walk.discover();
        final AtomicBoolean isOver = new AtomicBoolean();
        final List<Thread> threads = new ArrayList<>();
        for (final Object object : walk.found.values()) {
            if (!"invoker".equals(mode) || object == engine) {
                final Thread thread = new Thread(() -> walk.callUntil(isOver, object), "racing " + object.getClass().getSimpleName());
                thread.setDaemon(true);
                thread.start();
                threads.add(thread);
            }
        }
        Thread.sleep(5L + 3L * round);
        final List<Object> order = new ArrayList<>(walk.found.values());
        if (round % 2 != 0) {
            Collections.reverse(order);
        }
        for (final Object object : order) {
            if (object instanceof AutoCloseable closeable) {
                await("close of " + object.getClass(), walk.caller.submit(() -> {
                    closeable.close();
                    return null;
                }));
            }
        }
        isOver.set(true);
        for (final Thread thread : threads) {
            thread.join(TimeUnit.SECONDS.toMillis(PATIENCE_S));
            if (thread.isAlive()) {
                final IllegalStateException stuck = new IllegalStateException(thread.getName() + " is stuck");
                stuck.setStackTrace(thread.getStackTrace());
                throw stuck;
            }
        }
    }

    private void callUntil(final AtomicBoolean isOver, final Object object) {
        final List<Method> methods = methods(object);
        while (!isOver.get()) {
            for (final Method method : methods) {
                try {
                    invoke(object, method, 1);
                } catch (final Exception ex) {
                    throw new IllegalStateException(ex);
                }
            }
        }
    }
}

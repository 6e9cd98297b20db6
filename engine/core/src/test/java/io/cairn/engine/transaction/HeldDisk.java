package io.cairn.engine.transaction;

import io.cairn.engine.EngineContext;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** The real file system, whose fsyncs of the log a test can count and hold up, and which it can declare full. */
final class HeldDisk {
    final AtomicInteger fsyncCount = new AtomicInteger();
    volatile boolean isFull;

    private volatile CompletableFuture<Void> release = CompletableFuture.completedFuture(null);
    private volatile CompletableFuture<Void> lastAwaited;

    EngineContext under(final EngineContext context) {
        return context.storageIo(intercept(StorageIo.class, new MappedStorageIo())).set("durability", "group").set("wal.force.method", "fdatasync");
    }

    void hold() {
        release = new CompletableFuture<>();
    }

    boolean isHoldingFsync() {
        return lastAwaited == release;
    }

    void release() {
        release.complete(null);
    }

    private <T> T intercept(final Class<T> type, final T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if ("force".equals(method.getName()) && isLogSync()) {
                fsyncCount.incrementAndGet();
                final CompletableFuture<Void> awaited = release;
                lastAwaited = awaited;
                awaited.join();
            }
            if (isFull && "usableSpaceBytes".equals(method.getName())) {
                return 0L;
            }
            try {
                final Object result = method.invoke(real, arguments);
                return result instanceof StorageFile file ? intercept(StorageFile.class, file) : result;
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    private static boolean isLogSync() {
        return StackWalker.getInstance().walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(".LogSyncer")));
    }
}

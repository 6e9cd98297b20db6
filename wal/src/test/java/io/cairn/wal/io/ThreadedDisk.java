package io.cairn.wal.io;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A simulated disk for an engine with real threads. Its operations take turns, and an fsync takes long enough for commits to overlap. */
public final class ThreadedDisk implements AutoCloseable {
    private static final long FSYNC_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long CAPACITY_BYTES = 1L << 40;
    private static final Set<Class<?>> HANDLES = Set.of(StorageFile.class, MappedRegion.class, DirectoryLock.class);

    private final SimulatedStorageIo disk;

    public ThreadedDisk(final SimulatedStorageIo disk) {
        this.disk = disk;
    }

    public StorageIo io() {
        return guard(StorageIo.class, disk);
    }

    private <T> T guard(final Class<T> type, final Object target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if ("force".equals(method.getName())) {
                LockSupport.parkNanos(FSYNC_NS);
            }
            try {
                synchronized (this) {
                    final Object result = method.invoke(target, arguments);
                    return HANDLES.contains(method.getReturnType()) ? guard(method.getReturnType(), result) : result;
                }
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    public synchronized void setFull(final boolean isFull) {
        disk.capacityBytes(isFull ? 0 : CAPACITY_BYTES);
    }

    /** Shrinks or grows the volume, so that this much is free. */
    public synchronized void leaveFree(final Path dir, final long freeBytes) {
        disk.capacityBytes(CAPACITY_BYTES);
        disk.capacityBytes(CAPACITY_BYTES - disk.usableSpaceBytes(dir) + freeBytes);
    }

    /** Returns what a power loss or a killed process leaves now. Every later change to this disk fails, which stops its engine. */
    public synchronized ThreadedDisk crash(final SplittableRandom random) {
        final SimulatedStorageIo image = random.nextInt(3) == 0 ? disk.afterProcessCrash() : disk.afterPowerLoss(random.nextLong());
        disk.faults((number, operation, path) -> operation.isChanging() ? StorageException.Kind.IO : null);
        return new ThreadedDisk(image);
    }

    @Override
    public synchronized void close() {
        disk.close();
    }
}

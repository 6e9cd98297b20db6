package io.cairn.engine.memory;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Opens stores in a directory, writes to each, and prints the threads and the heap that they hold once they are idle. */
final class IdleStoresProgram {
    static final int STORES = 50;
    static final int THREADS_MAX = 60;

    private IdleStoresProgram() {
    }

    public static void main(final String[] args) throws InterruptedException {
        final int threadsBefore = threadCount();
        final long heapBefore = heapBytes();
        final List<Cairn> stores = new ArrayList<>();
        for (int i = 0; i < STORES; i++) {
            stores.add(Cairn.open(new EngineContext().dataDirectory(Path.of(args[0], "store-" + i)).set("durability", "os")));
            stores.get(i).putAsync(new byte[] {1}, new byte[100]).join();
        }
        final long startNs = System.nanoTime();
        int threads = threadCount() - threadsBefore;
        while (threads > THREADS_MAX && System.nanoTime() - startNs < TimeUnit.SECONDS.toNanos(30)) {
            Thread.sleep(100);
            threads = threadCount() - threadsBefore;
        }
        System.out.println("threads=" + threads);
        System.out.println("heapBytesEach=" + (heapBytes() - heapBefore) / STORES);
        stores.forEach(Cairn::close);
    }

    private static int threadCount() {
        return ManagementFactory.getThreadMXBean().getThreadCount();
    }

    private static long heapBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}

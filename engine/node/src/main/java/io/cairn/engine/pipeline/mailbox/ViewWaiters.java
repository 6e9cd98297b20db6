package io.cairn.engine.pipeline.mailbox;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;

/** The readers that are parked until the Applier lets them pin the state. Thread-safe. */
public final class ViewWaiters {
    private final Queue<Thread> threads = new ConcurrentLinkedQueue<>();

    /** Registers the current thread for one wake-up. It must look at the state again before it parks. */
    public void add() {
        threads.add(Thread.currentThread());
    }

    public void remove() {
        threads.remove(Thread.currentThread());
    }

    /** Wakes all. The Applier uses no fence before this, so a thread that registers at the same moment needs a timeout. */
    public void wake() {
        while (!threads.isEmpty()) {
            LockSupport.unpark(threads.poll());
        }
    }
}

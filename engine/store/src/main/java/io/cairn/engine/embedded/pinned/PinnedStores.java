package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.node.events.ApiEvents;
import io.cairn.engine.versions.Version;
import org.agrona.CloseHelper;

import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/** Creates the results of {@link KeyValueStore#pin}, and releases each when it is closed or abandoned, or its store is closed. Thread-safe. */
public final class PinnedStores implements AutoCloseable {
    /** Each value tells whether the store that made the pin is closed. */
    private final Map<AutoCloseable, BooleanSupplier> open = new ConcurrentHashMap<>();
    private volatile boolean isClosed;

    /** Returns a store that owns the version. */
    public KeyValueStore open(final Version version, final BooleanSupplier isOwnerClosed) {
        return open(version, 0, isOwnerClosed);
    }

    /** @param timeoutNs limits each read of a remote version; 0 for no limit but the client's. */
    public KeyValueStore open(final Version version, final long timeoutNs, final BooleanSupplier isOwnerClosed) {
        final long index = version.index();
        final String opener = Thread.currentThread().getName();
        final PinHolder holder = new PinHolder(version, timeoutNs);
        final SharedVersion shared = new SharedVersion(holder);
        open.put(holder, isOwnerClosed);
        // A concurrent close sets its flag first, so either it finds this entry or the flag is seen here.
        if (isClosed || isOwnerClosed.getAsBoolean()) {
            release(holder);
            holder.checkOpen();
        }
        final Cleaner.Cleanable cleanable = LeakCleaner.SHARED.register(shared, () -> {
            if (!holder.isClosed()) {
                release(holder);
                ApiEvents.onPinLeaked(opener, index);
            }
        });
        return new ReadOnlyStore(shared, () -> {
            release(holder);
            cleanable.clean();
            Reference.reachabilityFence(shared);
        });
    }

    /**
     * Releases the version of an open transaction too when its store is closed. If that has just happened, its timer does.
     *
     * @return what cancels this.
     */
    public Runnable add(final AutoCloseable pin, final BooleanSupplier isOwnerClosed) {
        open.put(pin, isOwnerClosed);
        return () -> open.remove(pin);
    }

    private void release(final AutoCloseable pin) {
        CloseHelper.close(pin);
        open.remove(pin);
    }

    public void releaseOfClosedOwners() {
        open.forEach((holder, isOwnerClosed) -> {
            if (isOwnerClosed.getAsBoolean()) {
                release(holder);
            }
        });
    }

    @Override
    public void close() {
        isClosed = true;
        open.keySet().forEach(this::release);
    }
}

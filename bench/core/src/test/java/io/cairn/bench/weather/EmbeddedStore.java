package io.cairn.bench.weather;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueStore;

import java.util.List;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

/** A single node in the trial's own process. Owned by the trial's main thread. */
final class EmbeddedStore implements Deployment {
    private final Setup setup;
    private Cairn store;

    EmbeddedStore(final Setup setup) {
        this.setup = setup;
        open();
    }

    private void open() {
        final EngineContext context = new EngineContext().dataDirectory(setup.dataDirectory(0));
        setup.settings.forEach(context::set);
        store = Cairn.open(context);
    }

    @Override
    public KeyValueStore store() {
        return store;
    }

    @Override
    public List<ProcessHandle> processes() {
        return List.of(ProcessHandle.current());
    }

    @Override
    public void compact() {
        store.engine().compact().orTimeout(TIMEOUT_NS, NANOSECONDS).join();
    }

    @Override
    public void restartStopped() {
        if (store.engine().failure() != null) {
            settle();
        }
    }

    @Override
    public void requireRunning() {
        if (store.engine().failure() != null) {
            throw new IllegalStateException("the store has stopped: " + store.engine().failure());
        }
    }

    @Override
    public void settle() {
        store.close();
        open();
    }
}

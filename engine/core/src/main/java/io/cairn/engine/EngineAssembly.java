package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.node.EngineMonitor;
import io.cairn.engine.node.events.EventLog;
import io.cairn.engine.node.events.LifecycleEvents;
import io.cairn.engine.node.events.SecurityEvents;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.rpc.server.EngineRequests;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The running parts of a {@link StorageEngine}, in the order in which they start. */
record EngineAssembly(NodeStorage storage, EventLog events, EngineMonitor monitor, ClusterNetwork network, Pipeline pipeline) {
    /**
     * Opens the data directory and starts the pipeline. If a part fails to start, closes those before it.
     *
     * @param cluster null for a single node.
     */
    static EngineAssembly start(
        final NodeSettings settings, final ClusterContext cluster, final EngineFailure failure, final EngineRequests requests) {
        final EffectiveConfiguration configuration = settings.configuration();
        ClusterNetwork.check(cluster, configuration);
        final long startNs = System.nanoTime();
        final NodeStorage storage = NodeStorage.open(settings);
        final int memberId = cluster == null ? EventLog.NO_MEMBER : cluster.memberId();
        EventLog events = null;
        EngineMonitor monitor = null;
        Pipeline pipeline = null;
        ClusterNetwork network = null;
        try {
            events = settings.backgroundThreads() ? EventLog.open(memberId) : EventLog.silent();
            new LifecycleEvents(events).onOpened(settings.dataDirectory(), storage, System.nanoTime() - startNs);
            settings.threads().warning().ifPresent(new LifecycleEvents(events)::onDegraded);
            configuration.inputWarnings().forEach(new LifecycleEvents(events)::onDegraded);
            monitor = EngineMonitor.open(settings, cluster == null ? 0 : cluster.memberId(), events);
            network = cluster == null ? ClusterNetwork.singleNode() :
                ClusterNetwork.open(
                    cluster, configuration, storage, settings.dataDirectory(), monitor::onError, requests,
                    new SecurityEvents(events));
            monitor.observe(network.tls());
            pipeline = new Pipeline(settings, storage, failure, monitor.statistics(), network.member());
            monitor.observe(pipeline, storage, failure, memberId);
            final long replayNs = System.nanoTime();
            pipeline.start();
            if (cluster == null) {
                new LifecycleEvents(events).onReplayed(
                    storage.appliedIndex() + 1, storage.log().recovery().lastIndex(), System.nanoTime() - replayNs);
            }
            return new EngineAssembly(storage, events, monitor, network, pipeline);
        } catch (final Throwable ex) {
            failure.report(ex);
            if (monitor != null && pipeline == null) {
                monitor.onStartFailed(ex);
            }
            closeQuietly(pipeline, ex);
            closeQuietly(network, ex);
            closeQuietly(monitor, ex);
            closeQuietly(storage, ex);
            closeQuietly(events, ex);
            throw ex;
        }
    }

    private static void closeQuietly(final AutoCloseable closeable, final Throwable cause) {
        if (closeable != null) {
            try {
                closeable.close();
            } catch (final Exception ex) {
                cause.addSuppressed(ex);
            }
        }
    }

    /** Returns the error for a launch that ran out of memory. */
    static EngineException outOfMemory(final EffectiveConfiguration configuration, final OutOfMemoryError cause) {
        return new EngineException(
            "this process has too little memory to start an engine (" + cause.getMessage() +
                "): allow it more with -Xmx, or lower the largest of " + describeSizes(configuration), cause);
    }

    private static String describeSizes(final EffectiveConfiguration configuration) {
        return Stream.of(
                ConfigKeys.INGRESS_RING_SIZE, ConfigKeys.REPLY_RING_SIZE, ConfigKeys.WAL_RECORD_MAX, ConfigKeys.WAL_SEGMENT_SIZE,
                ConfigKeys.STATE_EXTENT_SIZE, ConfigKeys.ERROR_LOG_SIZE)
            .map(key -> key.name() + "=" + configuration.setting(key).value())
            .collect(Collectors.joining(", "));
    }
}

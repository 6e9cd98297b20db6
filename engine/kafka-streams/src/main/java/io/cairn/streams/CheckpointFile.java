package io.cairn.streams;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.processor.StateStoreContext;
import org.apache.kafka.streams.processor.internals.GlobalProcessorContextImpl;
import org.apache.kafka.streams.processor.internals.ProcessorContextImpl;
import org.apache.kafka.streams.state.internals.OffsetCheckpoint;

import java.io.File;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the changelog offsets of Cairn's stores out of a task's {@code .checkpoint} file. Entries in that file do not record the kind of store, so
 * after a switch to RocksDB the empty RocksDB store would adopt the offset and skip its restore.
 *
 * <p>Before Kafka 4.3 that file is the only place where Kafka Streams keeps offsets, so an instance of this class replaces the state manager's
 * checkpoint object. It commits offsets to the stores and reads them back from there, as later versions do. It also writes them to the file under an
 * alias, because the task assignor sums all entries to find the instances that have a task's state.
 *
 * <p>Used only by the thread that owns the task.
 */
final class CheckpointFile extends OffsetCheckpoint {
    private static final String NAME = ".checkpoint";
    /** Suffix for the topic in an alias entry. It cannot collide with a real topic, because '@' is illegal in topic names. */
    private static final String ALIAS_SUFFIX = "@cairn";
    private static final String FIELD = "checkpointFile";

    /** The task's Cairn stores, keyed by changelog topic. */
    private final Map<String, PagedStore> stores = new ConcurrentHashMap<>();
    /** The task's partition; negative for global stores, which read all partitions. */
    private final int partition;

    private CheckpointFile(final StateStoreContext context) {
        super(new File(context.stateDir(), NAME));
        partition = context.taskId().partition();
    }

    /** Removes the checkpoint entries that another kind of store left for this changelog topic. */
    static void removeEntries(final File taskDirectory, final String topic) throws IOException {
        final OffsetCheckpoint file = new OffsetCheckpoint(new File(taskDirectory, NAME));
        final Map<TopicPartition, Long> entries = new HashMap<>(file.read());
        if (entries.keySet().removeIf(entry -> entry.topic().equals(topic))) {
            file.write(entries);
        }
    }

    /**
     * Routes the offsets of an open store through this class, as needed before Kafka 4.3. Call it before the store is registered.
     *
     * @return false if the context does not come from the Kafka Streams runtime, for example a mock.
     */
    static boolean attach(final StateStoreContext context, final String topic, final PagedStore store) {
        final Object manager;
        if (context instanceof ProcessorContextImpl task) {
            manager = task.stateManager();
        } else if (context instanceof GlobalProcessorContextImpl) {
            manager = KafkaRuntime.read(context, "stateManager");
            // The global state manager has already read the file, so correct its cached offsets.
            final Map<TopicPartition, Long> offsets = globalOffsets(manager);
            offsets.keySet().removeIf(entry -> entry.topic().equals(topic));
            offsets.putAll(store.committedOffsets(topic));
        } else {
            return false;
        }
        if (!(KafkaRuntime.read(manager, FIELD) instanceof CheckpointFile)) {
            KafkaRuntime.write(manager, FIELD, new CheckpointFile(context));
        }
        ((CheckpointFile)KafkaRuntime.read(manager, FIELD)).stores.put(topic, store);
        return true;
    }

    /**
     * Removes a changelog's offsets from the state manager so that they do not reach the checkpoint file. Kafka 4.3 and later write that file only
     * while {@code upgrade.from} is set, after closing the stores, from the manager's offsets.
     */
    static void excludeOffsets(final StateStoreContext context, final String topic) {
        if (context instanceof ProcessorContextImpl task) {
            task.stateManager().updateChangelogOffsets(Collections.singletonMap(new TopicPartition(topic, context.taskId().partition()), null));
        } else if (context instanceof GlobalProcessorContextImpl) {
            globalOffsets(KafkaRuntime.read(context, "stateManager")).keySet().removeIf(entry -> entry.topic().equals(topic));
        }
    }

    @SuppressWarnings("unchecked")
    private static Map<TopicPartition, Long> globalOffsets(final Object manager) {
        return (Map<TopicPartition, Long>)KafkaRuntime.read(manager, KafkaRuntime.HAS_STORE_OFFSETS ? "currentOffsets" : "checkpointFileCache");
    }

    @Override
    public Map<TopicPartition, Long> read() throws IOException {
        final Map<TopicPartition, Long> offsets = new HashMap<>(super.read());
        offsets.keySet().removeIf(entry -> entry.topic().endsWith(ALIAS_SUFFIX) || stores.containsKey(entry.topic()));
        stores.forEach((topic, store) -> {
            final TopicPartition changelog = new TopicPartition(topic, partition);
            final Long offset = store.isOpen() ? store.committedOffset(changelog) : null;
            if (offset != null) {
                offsets.put(changelog, offset);
            }
        });
        return offsets;
    }

    @Override
    public void write(final Map<TopicPartition, Long> offsets) throws IOException {
        // Kafka Streams omits the offsets of a corrupted store. Committing an empty map makes that store clear its offsets.
        stores.forEach((topic, store) -> {
            final Map<TopicPartition, Long> own = new HashMap<>(offsets);
            own.keySet().removeIf(entry -> !entry.topic().equals(topic));
            store.commit(own);
        });
        final Map<TopicPartition, Long> entries = new HashMap<>();
        offsets.forEach((entry, offset) -> {
            if (!stores.containsKey(entry.topic())) {
                entries.put(entry, offset);
            } else if (partition >= 0) {
                entries.put(new TopicPartition(entry.topic() + ALIAS_SUFFIX, entry.partition()), offset);
            }
        });
        super.write(entries);
    }
}

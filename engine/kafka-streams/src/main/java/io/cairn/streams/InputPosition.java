package io.cairn.streams;

import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.apache.kafka.streams.query.Position;

/**
 * Tracks how far a store has processed its input partitions. Updating Kafka's {@link Position} allocates, so the offset of the current partition is
 * kept in a plain field until the position is requested.
 *
 * <p>Guarded by the store's lock.
 */
final class InputPosition {
    private final Position position;
    /** The topic of the latest input record; null before the first record. */
    private String topic;
    private int partition;
    private long offset;

    InputPosition(final Position position) {
        this.position = position;
    }

    /**
     * Advances the position to an input record that the store has processed. Writes from a punctuator have a null record or topic, and are ignored.
     */
    void advance(final RecordMetadata record) {
        if (record == null || record.topic() == null) {
            return;
        }
        if (record.partition() == partition && record.topic().equals(topic)) {
            offset = Math.max(offset, record.offset());
        } else {
            get();
            topic = record.topic();
            partition = record.partition();
            offset = record.offset();
        }
    }

    /** Returns the position itself, not a copy. It is up to date only until the next record is processed. */
    Position get() {
        return topic == null ? position : position.withComponent(topic, partition, offset);
    }
}

package io.cairn.streams;

import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.apache.kafka.streams.query.Position;

/**
 * How far a store has come in its inputs. A {@link Position} is two concurrent maps, and each change of it makes garbage; so the offset of the
 * partition that is being read is a plain number until somebody asks.
 *
 * <p>Owner: whoever holds the store's lock.
 */
final class InputPosition {
    private final Position position;
    /** Null before the first record. */
    private String topic;
    private int partition;
    private long offset;

    InputPosition(final Position position) {
        this.position = position;
    }

    /** @param record that is in the state now; null, or without a topic, for what a punctuation has written. */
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

    /** Up to date until the next record; not a copy. */
    Position get() {
        return topic == null ? position : position.withComponent(topic, partition, offset);
    }
}

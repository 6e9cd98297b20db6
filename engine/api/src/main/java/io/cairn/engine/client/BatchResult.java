package io.cairn.engine.client;

/**
 * The outcome of a {@link WriteBatch}.
 *
 * @param isApplied true if all operations took effect; false if a condition failed and nothing changed.
 * @param index the log index of the batch.
 * @param failedCondition the zero-based position of the first condition that failed; −1 if the batch was applied.
 */
public record BatchResult(boolean isApplied, long index, int failedCondition) {
}

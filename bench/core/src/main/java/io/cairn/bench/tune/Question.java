package io.cairn.bench.tune;

import io.cairn.engine.config.ConfigKey;

import java.util.List;

/**
 * One setting and what is to be tried for it. Immutable.
 *
 * @param values     the present one, then the others, those that cost less first; the present one alone where nothing is to be tried.
 * @param valueBytes of the values that are put meanwhile.
 * @param remark     what a reader should know besides, a sentence; empty for nothing.
 */
public record Question(ConfigKey key, List<String> values, int valueBytes, String remark) {
    /**
     * The value before.
     *
     * @return as written in a configuration.
     */
    public String present() {
        return values.get(0);
    }

    /**
     * The same with nothing to try.
     *
     * @return another question.
     */
    public Question closed(final String reason) {
        return new Question(key, List.of(present()), valueBytes, reason);
    }

    /**
     * Whether there is anything to compare.
     *
     * @return false where the present value stays anyway.
     */
    public boolean isOpen() {
        return values.size() > 1;
    }
}

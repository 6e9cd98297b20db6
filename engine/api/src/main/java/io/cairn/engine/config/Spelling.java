package io.cairn.engine.config;

import java.util.Collection;
import java.util.Locale;
import java.util.stream.IntStream;

/** Suggests corrections for misspelled names, by edit distance. */
final class Spelling {
    private static final int SHORT_LENGTH = 5;

    private Spelling() {
    }

    /** Returns {@code " (did you mean X?)"} to append to a message, or an empty string if no candidate is close. */
    static String suggestion(final String word, final Collection<String> words) {
        String nearest = null;
        int nearestDistance = Math.max(2, word.length() / 3) + 1;
        for (final String candidate : words) {
            // The edit distance is at least the difference in length, so skip computing it for candidates that cannot be nearer.
            final boolean isPart = candidate.endsWith("." + word) || candidate.startsWith(word + ".");
            final boolean isFar = Math.abs(word.length() - candidate.length()) >= nearestDistance;
            final int distance = isPart ? 1 : isFar ? nearestDistance : distance(word, candidate);
            if (distance < nearestDistance) {
                nearestDistance = distance;
                nearest = candidate;
            }
        }
        return nearest == null ? "" : " (did you mean " + nearest + "?)";
    }

    /** Returns true if the word matches a candidate, allowing for case, separators and one or two typos. */
    static boolean isNearMiss(final String word, final Collection<String> words) {
        final int distanceMax = word.length() <= SHORT_LENGTH ? 1 : 2;
        final String plain = word.toLowerCase(Locale.ROOT).replace('_', '.').replace('-', '.');
        return words.stream().anyMatch(other -> Math.abs(plain.length() - other.length()) <= distanceMax && distance(plain, other) <= distanceMax);
    }

    private static int distance(final String left, final String right) {
        int[] above = IntStream.rangeClosed(0, right.length()).toArray();
        int[] row = new int[right.length() + 1];
        for (int i = 1; i <= left.length(); i++) {
            row[0] = i;
            for (int j = 1; j <= right.length(); j++) {
                final int substitution = above[j - 1] + (left.charAt(i - 1) == right.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(substitution, Math.min(above[j], row[j - 1]) + 1);
            }
            final int[] done = row;
            row = above;
            above = done;
        }
        return above[right.length()];
    }
}

package io.cairn.engine.config;

import java.util.Collection;
import java.util.Locale;

/**
 * Finds the word that was probably meant.
 */
final class Spelling {
    private static final int SHORT_LENGTH = 5;

    private Spelling() {
    }

    /**
     * A question for the end of a message.
     *
     * @return {@code " (did you mean X?)"}, or empty if none is near.
     */
    static String suggestion(final String word, final Collection<String> words) {
        String nearest = null;
        int nearestDistance = Math.max(2, word.length() / 3) + 1;
        for (final String candidate : words) {
            // Words are at least as far apart as their lengths: a long one that is nothing like a key costs nothing.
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

    /** @return true if the word is one of the others but for its case and a typing mistake or two. */
    static boolean isNearMiss(final String word, final Collection<String> words) {
        final int distanceMax = word.length() <= SHORT_LENGTH ? 1 : 2;
        final String plain = word.toLowerCase(Locale.ROOT).replace('_', '.').replace('-', '.');
        return words.stream().anyMatch(other -> Math.abs(plain.length() - other.length()) <= distanceMax && distance(plain, other) <= distanceMax);
    }

    private static int distance(final String left, final String right) {
        int[] above = new int[right.length() + 1];
        int[] row = new int[right.length() + 1];
        for (int j = 0; j <= right.length(); j++) {
            above[j] = j;
        }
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

package io.cairn.engine.config;

/**
 * Parses a setting that lists member ids, such as {@code 0,1}.
 *
 * @hidden
 */
public final class MemberIds {
    /** The exclusive upper bound of member ids. */
    private static final int IDS_MAX = 32;

    private MemberIds() {
    }

    /**
     * Returns a bit mask of the member ids in a setting, which are separated by commas or spaces.
     *
     * @throws ConfigException if an item is not a valid id.
     */
    public static long mask(final EffectiveConfiguration configuration, final ConfigKey key) {
        final String text = configuration.text(key).strip();
        long mask = 0;
        for (final String part : text.isEmpty() ? new String[0] : text.split("[\\s,]+")) {
            final boolean isId = part.matches("\\d{1,2}") && Integer.parseInt(part) < IDS_MAX;
            if (!isId) {
                throw new ConfigException(key.name() + "=" + text + " (" + configuration.setting(key).origin() + ") names no member by '" + part +
                    "': write ids from 0 to " + (IDS_MAX - 1) + ", such as 0,1");
            }
            mask |= 1L << Integer.parseInt(part);
        }
        return mask;
    }
}

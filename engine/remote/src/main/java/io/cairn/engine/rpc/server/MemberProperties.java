package io.cairn.engine.rpc.server;

import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.build.Build;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ValueType;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.storage.NodeStorage;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Supplies the {@linkplain AdminReply#properties() properties} that a member reports with its status. It reads neither the state nor the disk. Owned
 * by the Sequencer thread.
 */
public record MemberProperties(NodeStorage storage, EffectiveConfiguration configuration, PipelineCounts counts, PipelinePositions positions)
    implements Supplier<Map<String, String>> {
    private static final String[] SIZE_UNITS = {"", "k", "m", "g"};
    private static final String[] DURATION_UNITS = {"ns", "us", "ms", "s"};

    @Override
    public Map<String, String> get() {
        final Map<String, String> properties = new TreeMap<>();
        properties.put(AdminReply.BUILD, Build.CURRENT.toString());
        properties.put(AdminReply.MACHINE, storage.machineName());
        properties.put(AdminReply.MACHINE_VERSION, Long.toString(positions.machineVersion.get()));
        properties.put(AdminReply.MACHINE_VERSION_SUPPORTED, Integer.toString(storage.state().machine().version()));
        properties.put(AdminReply.STATE_BYTES, Long.toString(counts.livePages.get() * storage.state().tables().arena().pageSize()));
        for (final ConfigKey key : ConfigKeys.all()) {
            if (!isLocal(key)) {
                properties.put(AdminReply.SETTING + key.name(), canonical(key));
            }
        }
        return properties;
    }

    /** Returns true for settings that are expected to differ between members: paths, addresses and ports. */
    private static boolean isLocal(final ConfigKey key) {
        return key == ConfigKeys.PROMETHEUS_PORT || key.type() == ValueType.TEXT && key != ConfigKeys.CLUSTER_PREFERRED_LEADERS;
    }

    /** Normalizes a setting's value, so that 1s and 1000ms compare as equal. */
    private String canonical(final ConfigKey key) {
        final String written = configuration.text(key).strip().toLowerCase(Locale.ROOT);
        if (written.isEmpty() || !Character.isDigit(written.charAt(0))) {
            return written;
        }
        return switch (key.type()) {
            case SIZE -> withUnit(configuration.sizeBytes(key), 1_024, SIZE_UNITS);
            case DURATION -> withUnit(configuration.durationNs(key), 1_000, DURATION_UNITS);
            case INTEGER -> Long.toString(configuration.integer(key));
            case DECIMAL -> Double.toString(configuration.decimal(key));
            default -> written.replace(" ", "");
        };
    }

    private static String withUnit(final long value, final int step, final String[] units) {
        long rest = value;
        int unit = 0;
        while (rest != 0 && rest % step == 0 && unit < units.length - 1) {
            rest /= step;
            unit++;
        }
        return rest == 0 ? "0" : rest + units[unit];
    }
}

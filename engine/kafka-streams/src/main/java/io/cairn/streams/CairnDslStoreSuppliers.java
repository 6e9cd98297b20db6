package io.cairn.streams;

import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.kstream.EmitStrategy;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;
import org.apache.kafka.streams.state.DslKeyValueParams;
import org.apache.kafka.streams.state.DslSessionParams;
import org.apache.kafka.streams.state.DslStoreSuppliers;
import org.apache.kafka.streams.state.DslWindowParams;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.SessionBytesStoreSupplier;
import org.apache.kafka.streams.state.WindowBytesStoreSupplier;
import org.apache.kafka.streams.state.WindowStore;
import org.apache.kafka.streams.state.internals.RocksDBTimeOrderedWindowStore;

/**
 * Makes Cairn the default for every store for which a topology names no supplier. Enable it with this setting:
 *
 * <pre>{@code
 * dsl.store.suppliers.class=io.cairn.streams.CairnDslStoreSuppliers
 * }</pre>
 */
public final class CairnDslStoreSuppliers implements DslStoreSuppliers {
    /** Kafka Streams calls this constructor by reflection. */
    public CairnDslStoreSuppliers() {
        KafkaRuntime.check();
    }

    @Override
    @SuppressWarnings("deprecation")
    public KeyValueBytesStoreSupplier keyValueStore(final DslKeyValueParams params) {
        return switch (KafkaRuntime.HAS_STORE_OFFSETS ? format(params.dslStoreFormat()) : format(params.isTimestamped())) {
            case HEADERS -> CairnStores.timestampedKeyValueStoreWithHeaders(params.name());
            case TIMESTAMPED -> CairnStores.timestampedKeyValueStore(params.name());
            case PLAIN -> CairnStores.keyValueStore(params.name());
        };
    }

    @Override
    @SuppressWarnings("deprecation")
    public WindowBytesStoreSupplier windowStore(final DslWindowParams params) {
        final ValueFormat format = KafkaRuntime.HAS_STORE_OFFSETS ? format(params.dslStoreFormat()) : format(params.isTimestamped());
        if (!isOnWindowClose(params.emitStrategy())) {
            return CairnStores.window(parameters(params, format, Layout.Order.KEY));
        }
        final WindowBytesStoreSupplier markers = BuiltInDslStoreSuppliers.ROCKS_DB.windowStore(params);
        final CairnWindowStore.Parameters parameters = parameters(params, format == ValueFormat.PLAIN ? ValueFormat.TIMESTAMPED : format,
            ((RocksDBTimeOrderedWindowStore<?>)markers.get()).hasIndex() ? Layout.Order.INDEXED : Layout.Order.TIME);
        return CairnStores.window(parameters, () -> timeOrdered(markers.get(), parameters));
    }

    private static CairnWindowStore.Parameters parameters(final DslWindowParams params, final ValueFormat format, final Layout.Order order) {
        return CairnStores.windowParameters(params.name(), params.retentionPeriod(), params.windowSize(), params.retainDuplicates(), format, order);
    }

    private static WindowStore<Bytes, byte[]> timeOrdered(final StateStore marker, final CairnWindowStore.Parameters parameters) {
        final CairnWindowStore store = new CairnWindowStore(parameters);
        if (parameters.layout().format() == ValueFormat.HEADERS) {
            return new TimeOrderedWindowStore.WithHeaders(marker, store);
        }
        return new TimeOrderedWindowStore(marker, store);
    }

    @Override
    public SessionBytesStoreSupplier sessionStore(final DslSessionParams params) {
        final boolean hasHeaders = KafkaRuntime.HAS_STORE_OFFSETS && format(params.storeFormat()) == ValueFormat.HEADERS;
        return CairnStores.session(params.name(), params.retentionPeriod(), hasHeaders ? ValueFormat.HEADERS : ValueFormat.PLAIN,
            isOnWindowClose(params.emitStrategy()) ? Layout.Order.INDEXED : Layout.Order.KEY);
    }

    private static boolean isOnWindowClose(final EmitStrategy strategy) {
        return strategy != null && strategy.type() == EmitStrategy.StrategyType.ON_WINDOW_CLOSE;
    }

    /**
     * Converts a {@code DslStoreFormat}. The parameter is an {@code Object} because that type is missing before Kafka 4.3, where bytecode
     * verification and reflection on this class would fail to load it.
     */
    private static ValueFormat format(final Object format) {
        return format == null ? ValueFormat.TIMESTAMPED : ValueFormat.valueOf(((Enum<?>)format).name());
    }

    private static ValueFormat format(final boolean isTimestamped) {
        return isTimestamped ? ValueFormat.TIMESTAMPED : ValueFormat.PLAIN;
    }
}

package io.cairn.bench.peers;

import java.util.List;
import java.util.function.Function;

/**
 * A group of peers that run the same benchmark, so that their results can be compared.
 *
 * @param name the name used with {@code --suite}, as one lower-case word.
 * @param description what is compared, as a phrase for the report's header without a final full stop.
 * @param rows the parts that {@code --rows} can select; empty if the suite cannot be split.
 * @param peers creates the peers, including Cairn, in report order. It must neither open them nor load their libraries.
 */
public record Suite(String name, String description, List<String> rows, Function<PeersPlan, List<Peer>> peers) {
}

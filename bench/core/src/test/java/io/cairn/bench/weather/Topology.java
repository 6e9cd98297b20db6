package io.cairn.bench.weather;

import java.util.Locale;

/** How the store of a trial is deployed. */
enum Topology {
    EMBEDDED, CLUSTER;

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}

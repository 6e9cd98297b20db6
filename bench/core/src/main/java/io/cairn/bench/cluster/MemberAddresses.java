package io.cairn.bench.cluster;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineContext;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The addresses of a cluster's members on the loopback interface.
 *
 * @param list HOST:PORT for each member id.
 */
public record MemberAddresses(List<String> list) {
    /** Number of consecutive ports reserved for each member. */
    static final int PORTS = 10;

    /** Returns addresses whose ports are free now. */
    public static MemberAddresses findFree(final int members) {
        return startingAt(LoopbackPorts.findFree(PORTS * members), members);
    }

    public static MemberAddresses startingAt(final int port, final int members) {
        return new MemberAddresses(IntStream.range(0, members).mapToObj(id -> "127.0.0.1:" + (port + PORTS * id)).toList());
    }

    /** Returns the addresses in the format of {@code --cluster}. */
    public String endpoints() {
        return String.join(",", list);
    }

    /** Makes the context that of one of these members, and returns it. */
    public ClusterContext configure(final ClusterContext cluster, final int id) {
        IntStream.range(0, list.size()).forEach(member -> cluster.member(member, list.get(member)));
        return cluster.memberId(id);
    }

    /** Returns the context of one of these members in this process, with its data in a subdirectory. */
    public EngineContext context(final int id, final Path directory, final EngineSettings settings, final ClusterContext cluster) {
        return settings.context(MemberProcess.dataDirectory(directory, id)).cluster(configure(cluster, id));
    }
}

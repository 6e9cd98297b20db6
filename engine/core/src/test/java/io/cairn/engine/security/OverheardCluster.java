package io.cairn.engine.security;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.RecordingRelay;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.pipeline.report.MemberStatus;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

/** Three members with a secret, behind a {@link RecordingRelay} that records what they receive from each other and from clients. */
final class OverheardCluster implements AutoCloseable {
    static final int MEMBERS = 3;

    private static final SharedSecret SECRET = new SharedSecret("a secret of sufficient length".getBytes(UTF_8));

    private final Members members = new Members();
    private RecordingRelay relay;
    private int launching;

    /** Members are known by name, and a name leads past the relay for everybody but its owner. */
    OverheardCluster(final Path dir, final Consumer<ClusterContext> settings, final IntPredicate hasDriverOutside) {
        members.cluster(cluster -> {
            launching = EngineInternals.memberId(cluster);
            final String own = "member-" + launching;
            IntStream.range(0, MEMBERS).forEach(id -> cluster.member(id, name(id)));
            cluster.authenticator(SECRET);
            EngineInternals.hostLookup(cluster, host -> InetAddress.getAllByName(own.equals(host) ? "127.0.0.1" : RecordingRelay.ADDRESS));
            settings.accept(cluster);
            listen();
        });
        // Nobody is elected but for a reason, however busy the machine is.
        members.engine(engine -> {
            engine.set("cluster.election.timeout.min", "4s").set("cluster.election.timeout.max", "8s");
            if (hasDriverOutside.test(launching)) {
                engine.set("cluster.driver", "external");
            }
        });
        members.launch(dir.resolve("members"), false, MEMBERS);
    }

    /** Before the first member is there. */
    private void listen() {
        if (relay == null) {
            try {
                relay = new RecordingRelay(IntStream.range(0, MEMBERS).flatMap(id -> IntStream.range(port(id), port(id) + 4)).boxed().toList());
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        }
    }

    private String name(final int id) {
        return "member-" + id + ":" + port(id);
    }

    int port(final int id) {
        return Endpoints.port(members.endpoint(id));
    }

    Members members() {
        return members;
    }

    List<RecordingRelay.Heard> heard() {
        return relay.heard();
    }

    CairnClient connect() {
        final CairnClientContext context = new CairnClientContext().bufferLength(1 << 20).authenticator(SECRET).timeout(Duration.ofSeconds(20))
            .cluster(IntStream.range(0, MEMBERS).mapToObj(this::name).collect(Collectors.joining(",")));
        return CairnClient.connect(EngineInternals.hostLookup(context, host -> InetAddress.getAllByName(RecordingRelay.ADDRESS)));
    }

    void assertServes(final int number) {
        final byte[] key = ("key-" + number).getBytes(UTF_8);
        try (CairnClient client = connect(); KeyValueStore store = client.keyValueStore()) {
            store.put(key, key);
            assertArrayEquals(key, store.get(key));
        }
    }

    /** What must not change: term, leader, members, and what everybody has stored. */
    String state() {
        members.awaitEqualStates();
        final StringBuilder text = new StringBuilder();
        for (int id = 0; id < MEMBERS; id++) {
            final MemberStatus status = members.status(id);
            text.append(status.term()).append(' ').append(status.leader()).append(' ').append(status.configuration()).append(' ')
                .append(members.engine(id).digest(false).value()).append('\n');
        }
        return text.toString();
    }

    @Override
    public void close() {
        members.close();
        relay.close();
    }
}

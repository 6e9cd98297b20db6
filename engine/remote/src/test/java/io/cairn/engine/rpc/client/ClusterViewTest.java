package io.cairn.engine.rpc.client;

import io.cairn.engine.client.ReadFrom;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

final class ClusterViewTest {
    private static final long CLUSTER = 7;

    private final ClusterView view =
        new ClusterView(new RemoteSettings(List.of("m0", "alias"), false, CLUSTER, null, null, 1, 1, 1, 1, 1, 1, ReadFrom.LEADER, null));

    private static Map<Integer, String> list(final int... ids) {
        return IntStream.of(ids).boxed().collect(Collectors.toMap(id -> id, id -> "m" + id));
    }

    @Test
    void shouldTryFormerMembersLastAndForgetThoseThatWereNotConfigured() {
        view.updateMembers(CLUSTER, list(0, 1, 2), 1, true);
        view.updateMembers(CLUSTER, list(2, 3, 4), 1, true);

        assertEquals(List.of("alias", "m2", "m3", "m4", "m0"), view.targets());
        assertEquals(0b11100, view.members());
        assertEquals("alias", view.targetAfter("m4", 1));
        assertEquals("m0", view.targetAfter("m4", 4));
    }

    @Test
    void shouldKeepTheWayToTheMembersWhenARemovedOneSendsItsOutdatedList() {
        view.updateMembers(CLUSTER, list(3, 4), 5, true);
        view.updateMembers(CLUSTER, list(0, 1), 4, true);
        assertFalse(view.updateMembers(CLUSTER + 1, list(8), 9, true));
        assertEquals(List.of("m0", "alias", "m3", "m4"), view.targets());

        view.updateMembers(CLUSTER, list(0, 1), 6, false);
        assertEquals(List.of("m0", "alias", "m1", "m3", "m4"), view.targets());

        view.updateMembers(CLUSTER, list(3, 4), 5, true);
        assertEquals(List.of("alias", "m3", "m4", "m0"), view.targets());
    }
}

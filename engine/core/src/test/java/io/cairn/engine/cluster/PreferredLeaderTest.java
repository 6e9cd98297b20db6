package io.cairn.engine.cluster;

import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/** The preferred leader leads while it is available, and again when it returns. */
@Timeout(120)
@Tag("full")
final class PreferredLeaderTest {
    private static final int PREFERRED = 2;

    @TempDir
    Path dir;

    private final Members members = new Members().engine(engine -> engine.set("cluster.preferred.leaders", "" + PREFERRED));

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void shouldLeadWhenItIsThereAndAgainWhenItIsBack() {
        members.launch(dir, true, 3);
        Members.await(() -> members.engine(PREFERRED).isLeader());
        members.stop(PREFERRED);
        members.leader();
        members.launch(PREFERRED);
        Members.await(() -> members.engine(PREFERRED).isLeader());
    }
}

package io.cairn.engine.cluster.membership;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;

@Tag("full")
@Timeout(120)
final class FoundingLevelTest {
    @Test
    void shouldRecordNoHigherLevelThanTheClusterUses(@TempDir final Path dir) {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            final byte[] stored = EngineInternals.storage(members.engine(members.leader())).bootstrapFile().read();

            assertEquals(FeatureLevel.CURRENT, ConfigurationCodec.decode(stored).featureLevel());
        }
    }
}

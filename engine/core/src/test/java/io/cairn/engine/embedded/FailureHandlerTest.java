package io.cairn.engine.embedded;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueException;
import io.cairn.fsm.Jdks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
@Timeout(90)
final class FailureHandlerTest {
    private static final int EXIT_CODE = 7;

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared"})
    void shouldLetTheHandlerExitWhileAShutdownHookClosesTheStore(final String mode, @TempDir final Path dir)
        throws IOException, InterruptedException {
        final String output = Jdks.run(Jdks.CURRENT, List.of("-XX:TieredStopAtLevel=1"), dir.resolve("output"), EXIT_CODE, FailureHandlerTest.class,
            dir.resolve("data").toString(), mode);
        assertTrue(output.contains("the hook has closed the store"), output);
    }

    public static void main(final String[] arguments) {
        final Cairn cairn = Cairn.open(new EngineContext().dataDirectory(Path.of(arguments[0])).profile("small").set("threading.mode", arguments[1])
            .failureHandler(cause -> System.exit(EXIT_CODE)));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            cairn.close();
            System.out.println("the hook has closed the store");
        }));
        EngineAccess.control(cairn.engine()).submit(() -> {
            throw new IllegalStateException("injected");
        });
        try {
            while (true) {
                cairn.put(new byte[1], new byte[1]);
            }
        } catch (final KeyValueException expected) {
            System.out.println(expected.getMessage());
        }
    }
}

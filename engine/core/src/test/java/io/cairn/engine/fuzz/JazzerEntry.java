package io.cairn.engine.fuzz;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * What the guided fuzzer calls: the target that {@value #TARGET} names.
 */
public final class JazzerEntry {
    /** System property with the name of the target's class. */
    static final String TARGET = "fuzz.target";
    /** System property with the directory for inputs that exceed the allocation bound here. */
    static final String SUSPECTS = "fuzz.suspects";

    private static FuzzTarget target;

    private JazzerEntry() {
    }

    /**
     * Once, before the first input.
     *
     * @throws ReflectiveOperationException when there is no such target.
     */
    public static void fuzzerInitialize() throws ReflectiveOperationException {
        target = FuzzRegression.open(Class.forName(System.getProperty(TARGET)).asSubclass(FuzzTarget.class));
    }

    /**
     * One input. Jazzer's hooks allocate too, so {@link GuidedFuzz} judges an input that exceeds the allocation bound later, without them.
     *
     * @param input any bytes.
     * @throws IOException if such an input cannot be saved.
     */
    public static void fuzzerTestOneInput(final byte[] input) throws IOException {
        if (FuzzCheck.allocated(target, input) > target.allocationMax(input.length)) {
            Files.write(Path.of(System.getProperty(SUSPECTS), UUID.nameUUIDFromBytes(input).toString()), input);
        }
    }
}

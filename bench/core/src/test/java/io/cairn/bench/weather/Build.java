package io.cairn.bench.weather;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The jars and the launcher that {@code mvn package} has left in a checkout. */
record Build(Path checkout) {
    String name() {
        return checkout.getFileName().toString();
    }

    String classPath() throws IOException {
        return Files.readString(checkout.resolve("engine/target/classpath")).strip();
    }

    String launcher() {
        return checkout.resolve("engine/bin/cairn").toString();
    }
}

package io.cairn.engine.cli;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** What the shipped StatefulSet asks of Kubernetes. {@link NetworkTest} runs its command. */
final class KubernetesManifestTest {
    /** The pause between restarts with which {@link RegistryRestartTest} loses no lease. */
    private static final int PAUSE_SECONDS_MIN = 15;

    /** Every version of the controller waits for readiness, but only newer ones wait for {@code minReadySeconds}. */
    @Test
    void shouldPauseBetweenPodsThroughTheReadinessProbe() throws IOException {
        final String manifest = Files.readString(Path.of("src", "archive", "service", "kubernetes.yaml"));
        final String probe = manifest.split("readinessProbe:")[1].split("resources:")[0];
        assertTrue((number(probe, "successThreshold") - 1) * number(probe, "periodSeconds") >= PAUSE_SECONDS_MIN, probe);
        assertTrue(manifest.contains("publishNotReadyAddresses: true"), "a member must be reachable during the pause");
    }

    private static int number(final String yaml, final String key) {
        final Matcher matcher = Pattern.compile(key + ": (\\d+)").matcher(yaml);
        assertTrue(matcher.find(), key + " is missing");
        return Integer.parseInt(matcher.group(1));
    }
}

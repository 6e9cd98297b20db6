package io.cairn.engine.cli.backup;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.EngineCounter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class BackupCommandTest {
    @TempDir
    private Path dir;

    private String path(final String name) {
        return dir.resolve(name).toString();
    }

    private static void put(final KeyValueStore store, final String key, final String value) {
        store.put(key.getBytes(StandardCharsets.UTF_8), value.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void shouldCopyARunningNodeAndBringItBack() throws Exception {
        final EngineContext context = new EngineContext().dataDirectory(dir.resolve("data")).profile("small");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            CliRun.success("backup", path("data"), "--to", path("young"));
            put(store, "city", "Turin");
            engine.takeSnapshot().get(1, TimeUnit.MINUTES);
            final String first = CliRun.success("backup", path("data"), "--to", path("backup")).out;
            assertTrue(first.matches("OK \\S+ index=\\d+ taken=\\S+Z copied=\\d{3,}\n"), first);
            put(store, "city", "Ghent");
            engine.takeSnapshot().get(1, TimeUnit.MINUTES);
            final String second = CliRun.success("backup", "--data-dir", path("data"), "--to", path("backup"), "--rate", "0", "--json").out;
            assertTrue(second.startsWith("{\"name\": \"0"), second);
            assertTrue(CliRun.success("backup", path("data"), "--to", path("backup"), "--keep", "2").out.endsWith(" copied=0\n"));
            final String name = first.split(" ")[1];
            assertTrue(CliRun.success("snapshot", "verify", path("backup")).out.startsWith(name + " is whole\n"));
            assertTrue(CliRun.success("restore", path("backup"), "--to", path("before"), "--snapshot", name).out.startsWith("OK " + name));
        }
        final String newest = CliRun.success("restore", path("backup"), "--to", path("now"), "--profile", "small", "--json").out;
        assertTrue(newest.endsWith("\"member\": false}\n"), newest);
        assertEquals("Turin\n", CliRun.success("kv", "get", "city", "--data-dir", path("before"), "--profile", "small").out);
        assertEquals("Ghent\n", CliRun.success("kv", "get", "city", "--data-dir", path("now"), "--profile", "small").out);
        assertEquals("cairn: " + path("now") + ": there is something in this directory; restore into a new one",
            CliRun.refusal(1, "restore", path("backup"), "--to", path("now")));
    }

    @Test
    @Tag("full")
    void shouldCopyAMemberOfACluster() {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            final String cluster = members.endpoint(0);
            CliRun.success("kv", "put", "city", "Turin", "--cluster", cluster);
            final String copied = CliRun.success("backup", "--cluster", cluster, "--to", path("backup")).out;
            assertTrue(copied.matches("OK \\S+ index=\\d+ taken=\\S+Z copied=\\d{3,}\n"), copied);
            assertTrue(CliRun.success("snapshot", "verify", path("backup")).out.endsWith(" is whole\n"));
            assertTrue(CliRun.refusal(2, "backup", path("data"), "--cluster", cluster, "--to", path("backup")).contains("not both"));
        }
    }

    @Test
    @Tag("full")
    void shouldRestoreToJustBeforeAMistakenDelete() throws Exception {
        final long before;
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("data")).profile("small"));
            KeyValueStore store = engine.keyValueStore()) {
            engine.backup(dir.resolve("backup")).get(1, TimeUnit.MINUTES);
            put(store, "city", "Turin");
            before = engine.digest(false).index();
            store.delete("city".getBytes(StandardCharsets.UTF_8));
            engine.takeSnapshot().get(1, TimeUnit.MINUTES);
        }
        final String taken = CliRun.success("backup", path("data"), "--to", path("backup"), "--log", "--json").out;
        assertTrue(taken.endsWith("\"current\": true, \"damaged\": 0, \"gaps\": []}\n"), taken);
        assertTrue(CliRun.success("restore", path("backup"), "--list").out.matches("entries 1 to \\d+, \\S+Z to \\S+Z\n"));
        assertTrue(CliRun.refusal(1, "restore", path("backup"), "--to", path("then"), "--until", "2 days ago").contains("before the start"));
        assertTrue(CliRun.refusal(2, "restore", path("backup"), "--to", path("then"), "--until", "2026-03-14").contains("time of day"));
        assertFalse(Files.exists(dir.resolve("then")));
        CliRun.success("restore", path("backup"), "--to", path("then"), "--until", Long.toString(before), "--profile", "small");
        assertEquals("Turin\n", CliRun.success("kv", "get", "city", "--data-dir", path("then"), "--profile", "small").out);
        Files.writeString(dir.resolve("backup/log").toFile().listFiles()[0].toPath(), "damage");
        assertTrue(CliRun.of("snapshot", "verify", path("backup")).err.contains("this log file is damaged"));
    }

    @Test
    @Tag("full")
    void shouldCopyTheLogOfAClusterAndNoStaleStateUnlessAsked() {
        try (Members members = new Members()) {
            members.launch(dir, false, 2);
            final String cluster = members.endpoint(0) + "," + members.endpoint(1);
            for (final String city : List.of("Turin", "Ghent")) {
                CliRun.success("kv", "put", "city", city, "--cluster", cluster);
                CliRun.success("backup", "--cluster", cluster, "--to", path("backup"), "--log");
            }
            assertEquals(1, CliRun.success("restore", path("backup"), "--list").out.lines().count());
            // Stop the follower: a leader that closes hands over, and the other member would lose, win and lose the leadership again.
            final int leader = members.leader();
            Members.await(() -> members.counter(1 - leader, EngineCounter.LEADER) == leader);
            Members.await(() -> members.counter(leader, EngineCounter.LEADER) == leader);
            members.stop(1 - leader);
            Members.await(() -> members.counter(leader, EngineCounter.LEADER) < 0);
            final String stopped = members.directory(1 - leader).toString();
            for (final String member : List.of(members.directory(leader).toString(), stopped)) {
                assertTrue(CliRun.refusal(1, "backup", member, "--to", path("stale")).contains("--allow-stale"));
                CliRun.refusal(1, "export", "--data-dir", member, path("export"));
                CliRun.refusal(1, "kv", "scan", "--data-dir", member);
            }
            assertTrue(CliRun.success("backup", stopped, "--to", path("files"), "--allow-stale", "--json").out.contains("\"current\": false"));
            final String stale =
                CliRun.success("backup", "--cluster", members.endpoint(leader), "--to", path("stale"), "--allow-stale", "--json").out;
            assertTrue(stale.contains("\"current\": false"), stale);
        }
    }
}

package io.cairn.bench.peers.streams;

import io.cairn.bench.cluster.LoopbackPorts;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A single-node Kafka broker on the loopback interface, in a child process that is killed when this JVM exits. All turns share it, so that no turn
 * includes its startup or JIT warm-up.
 */
final class BrokerProcess {
    private static final int START_MS = 90_000;

    private final Thread hook = new Thread(this::kill, "broker-end");
    private volatile Process process;
    private Path directory;
    private String address;
    private Admin admin;

    /** Formats the broker's storage and starts it. Does nothing if it is already running. */
    void start(final Path place) throws IOException, InterruptedException {
        if (admin != null) {
            return;
        }
        if (directory == null) {
            Runtime.getRuntime().addShutdownHook(hook);
        }
        directory = place;
        final String settings = Files.writeString(Files.createDirectories(directory).resolve("server.properties"), settings()).toString();
        run("kafka.tools.StorageTool", "format", "-t", Uuid.randomUuid().toString(), "-c", settings);
        if (!process.waitFor(START_MS, TimeUnit.MILLISECONDS) || process.exitValue() != 0) {
            throw new IOException("the broker's directory cannot be made: " + Files.readString(directory.resolve("output.txt")));
        }
        run("kafka.Kafka", settings);
        admin = Admin.create(Map.of("bootstrap.servers", address, "default.api.timeout.ms", START_MS));
    }

    /** Creates a topic with one partition. Returns false if the topic already exists. */
    boolean createTopic(final String topic) throws InterruptedException, ExecutionException {
        final boolean isNew = !admin.listTopics().names().get().contains(topic);
        if (isNew) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        }
        return isNew;
    }

    void deleteTopics(final String prefix) throws InterruptedException, ExecutionException {
        admin.deleteTopics(admin.listTopics().names().get().stream().filter(topic -> topic.startsWith(prefix)).toList()).all().get();
    }

    private String settings() {
        final List<Integer> ports = LoopbackPorts.findFreeTcp(2);
        address = "127.0.0.1:" + ports.get(0);
        return """
            process.roles=broker,controller
            node.id=1
            listeners=PLAINTEXT://%1$s,CONTROLLER://127.0.0.1:%2$s
            controller.quorum.voters=1@127.0.0.1:%2$s
            controller.listener.names=CONTROLLER
            log.dirs=log
            log.cleaner.backoff.ms=86400000
            log.segment.delete.delay.ms=0
            offsets.topic.replication.factor=1
            offsets.topic.num.partitions=1
            group.initial.rebalance.delay.ms=0
            """.formatted(address, ports.get(1));
    }

    private void run(final String... program) throws IOException {
        final List<String> classPath =
            Stream.of(System.getProperty("java.class.path").split(":")).map(entry -> Path.of(entry).toAbsolutePath().toString()).toList();
        final List<String> command = new ArrayList<>(List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx1g", "-Dslf4j.internal.verbosity=ERROR",
            "-cp", String.join(":", classPath)));
        command.addAll(List.of(program));
        process = new ProcessBuilder(command).directory(directory.toFile())
            .redirectErrorStream(true).redirectOutput(directory.resolve("output.txt").toFile()).start();
    }

    String address() {
        return address;
    }

    private void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().orTimeout(START_MS, TimeUnit.MILLISECONDS).join();
        }
    }

    void stop() {
        if (admin != null) {
            admin.close(Duration.ZERO);
        }
        kill();
        Runtime.getRuntime().removeShutdownHook(hook);
    }
}

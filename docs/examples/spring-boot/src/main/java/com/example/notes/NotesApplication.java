package com.example.notes;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.micrometer.CairnMetrics;
import io.cairn.engine.status.NodeStatus;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

import java.nio.file.Path;

/** Notes by name, behind HTTP. */
@SpringBootApplication
public class NotesApplication {
    public static void main(final String[] args) {
        SpringApplication.run(NotesApplication.class, args);
    }

    /** Spring closes it after the last request has ended. */
    @Bean
    Cairn cairn(@Value("${notes.directory}") final String directory) {
        return Cairn.open(new EngineContext().dataDirectory(Path.of(directory)).profile("small"));
    }

    @Bean
    CairnMetrics cairnMetrics(final Cairn cairn) {
        return new CairnMetrics(cairn.engine());
    }

    @Bean
    HealthIndicator cairnHealthIndicator(final Cairn cairn) {
        return () -> {
            final NodeStatus status = cairn.engine().status();
            return status.isReady() ? Health.up().build() : Health.down().withDetail("reason", status.reason()).build();
        };
    }
}

package com.example.notes;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.client.TestRestTemplate;
import org.springframework.http.HttpStatus;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Over HTTP, on a free port. The context is closed with this class, before its directory goes. */
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT, properties = "server.max-http-request-header-size=64KB")
@DirtiesContext
class NotesTest {
    @TempDir
    private static Path directory;

    @Autowired
    private TestRestTemplate http;

    @DynamicPropertySource
    static void properties(final DynamicPropertyRegistry registry) {
        registry.add("notes.directory", directory::toString);
    }

    @Test
    void shouldGiveBackWhatWasPut() {
        http.put("/notes/milk", "two litres");
        assertEquals("two litres", http.getForObject("/notes/milk", String.class));
        http.delete("/notes/milk");
        assertEquals(HttpStatus.NOT_FOUND, http.getForEntity("/notes/milk", String.class).getStatusCode());
    }

    @Test
    void shouldFindNotesByTheirPresentWords() {
        http.put("/notes/tea", "Green, loose");
        http.put("/notes/beans", "green");
        http.put("/notes/paint", "green");
        http.put("/notes/paint", "greenish");
        assertEquals("[\"beans\",\"tea\"]", http.getForObject("/notes?word=green", String.class));
    }

    @Test
    void shouldShowTheEngineInTheActuator() {
        assertTrue(http.getForObject("/actuator/health", String.class).contains("\"cairn\":{\"status\":\"UP\"}"));
        assertEquals(HttpStatus.OK, http.getForEntity("/actuator/metrics/cairn.applied.index", String.class).getStatusCode());
    }

    @Test
    void shouldSayWhatIsWrongWithAName() {
        final var answer = http.getForEntity("/notes/" + "long".repeat(9_000), String.class);
        assertEquals(HttpStatus.BAD_REQUEST, answer.getStatusCode());
        assertTrue(answer.getBody().contains("use a shorter key"), answer.getBody());
    }
}

package com.example.notes;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

import java.util.List;

import static java.nio.charset.StandardCharsets.UTF_8;

/** {@code PUT}, {@code GET} and {@code DELETE /notes/NAME}, and {@code GET /notes?word=WORD}. */
@RestController
@RequestMapping("/notes")
class NotesController {
    private final Notes notes;

    NotesController(final Notes notes) {
        this.notes = notes;
    }

    @PutMapping("/{name}")
    ResponseEntity<Void> put(@PathVariable final String name, @RequestBody final byte[] text) {
        notes.put(name, new String(text, UTF_8));
        return ResponseEntity.noContent().build();
    }

    @GetMapping(path = "/{name}", produces = "text/plain;charset=UTF-8")
    ResponseEntity<String> get(@PathVariable final String name) {
        return ResponseEntity.ofNullable(notes.get(name));
    }

    @GetMapping
    List<String> find(@RequestParam final String word) {
        return notes.namesWith(word);
    }

    @DeleteMapping("/{name}")
    ResponseEntity<Void> delete(@PathVariable final String name) {
        return (notes.delete(name) ? ResponseEntity.noContent() : ResponseEntity.notFound()).build();
    }

    /** Down to the first status of the engine's own, the request is at fault, such as with too long a name; from there on, the service is. */
    @ExceptionHandler
    ResponseEntity<String> refused(final KeyValueException ex) {
        final boolean isRequest = ex.status() > ReplyStatus.BACK_PRESSURED || ex.status() == ReplyStatus.TOO_LARGE;
        return ResponseEntity.status(isRequest ? HttpStatus.BAD_REQUEST : HttpStatus.SERVICE_UNAVAILABLE).body(ex.getMessage());
    }
}

package io.cairn.engine.cli.command;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

class ProgressTest {
    private final ByteArrayOutputStream screen = new ByteArrayOutputStream();

    @Test
    void shouldPrintOnlyAnnouncementsWithoutATerminal() {
        final Progress progress = new Progress(screen, false);
        assertFalse(progress.isDue());
        progress.show("run 1");
        progress.onCopied("log", 5, 5);
        progress.announce("member 3 joins");
        progress.clear();
        assertEquals("member 3 joins\n", written());
    }

    @Test
    void shouldOverwriteItsLineAndEraseIt() {
        final Progress progress = new Progress(screen, true);
        progress.show("a long line");
        progress.show("short");
        progress.clear();
        assertEquals("\ra long line\rshort      \r     \r", written());
        assertTrue(progress.isDue());
    }

    @Test
    void shouldCutALineThatWouldWrap() {
        new Progress(screen, true).show("x".repeat(200));
        assertEquals("\r" + "x".repeat(79), written());
    }

    @Test
    void shouldShowTheStartAndTheEndOfACopy() {
        final Progress progress = new Progress(screen, true);
        progress.onCopied("log", 1, 4);
        progress.onCopied("log", 4, 4);
        assertEquals("\r25 % copied of log\r100 % copied of log", written());
    }

    @Test
    void shouldEraseItsLineBeforeAResultOrAWarning() {
        final Console console = new Console(InputStream.nullInputStream(), screen, screen, true);
        console.progress().show("12");
        console.warn("late");
        console.progress().show("345");
        console.printLine("OK");
        assertEquals("\r12\r  \rcairn: warning: late\n\r345\r   \rOK\n", written());
    }

    private String written() {
        return screen.toString(StandardCharsets.UTF_8).replace(System.lineSeparator(), "\n");
    }
}

package io.cairn.fsm;

import io.cairn.fsm.jit.Outlined;
import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class OutlinedTest {
    private static final int FREQ_INLINE_SIZE = 325;

    @Test
    void shouldBeTooLongToBeInlined() {
        final StringWriter listing = new StringWriter();
        final PrintWriter out = new PrintWriter(listing);
        assertEquals(0, ToolProvider.findFirst("javap").orElseThrow().run(out, out, "-c", Outlined.class.getResource("Outlined.class").toString()));
        final int lastOffset = Pattern.compile("(\\d+): lreturn").matcher(listing.toString()).results()
            .mapToInt(found -> Integer.parseInt(found.group(1))).max().orElseThrow();
        assertTrue(lastOffset > FREQ_INLINE_SIZE, lastOffset + " bytes");
    }
}

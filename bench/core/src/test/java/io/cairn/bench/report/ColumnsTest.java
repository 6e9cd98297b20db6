package io.cairn.bench.report;

import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class ColumnsTest {
    private static final List<List<String>> ROWS =
        List.of(List.of("a heading that is long"), List.of("get", "1 ms", "12"), List.of("batch", "120 ms"), List.of(""), List.of("put", "", "3"));

    @Test
    void shouldNotWidenAColumnOfTextForTheLastCellOfARow() {
        assertEquals(List.of("a heading that is long", "get    1 ms  12", "batch  120 ms", "", "put          3"), Columns.ofText(ROWS));
    }

    @Test
    void shouldAlignFiguresToTheRight() {
        assertEquals(List.of("a heading that is long", "get      1 ms  12", "batch  120 ms", "", "put             3"), Columns.ofFigures(ROWS));
    }
}

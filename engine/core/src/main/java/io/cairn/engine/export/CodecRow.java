package io.cairn.engine.export;

import io.cairn.engine.client.KeyValueTable.Row;

import java.nio.charset.StandardCharsets;

/** A row of the table of codecs (docs/formats/codecs.md). It cannot be copied as it is, because table ids differ between stores. */
record CodecRow(String tableId, String keys, String values) {
    /** Returns null if the row has another format. */
    static CodecRow parse(final Row row) {
        final String[] fields = new String(row.value(), StandardCharsets.UTF_8).split(" ");
        return fields.length == 4 && "1".equals(fields[0]) ? new CodecRow(fields[1], fields[2], fields[3]) : null;
    }
}

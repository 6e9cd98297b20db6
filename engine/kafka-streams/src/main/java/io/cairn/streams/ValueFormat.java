package io.cairn.streams;

/** The prefix that precedes the application's bytes in a stored value. A store can be migrated only to a format that is declared later. */
enum ValueFormat {
    /** The value has no prefix. */
    PLAIN,
    /** The value starts with the record's eight-byte timestamp. */
    TIMESTAMPED,
    /** The value starts with the length of the headers as a varint, the headers and, except in session stores, the timestamp. */
    HEADERS
}

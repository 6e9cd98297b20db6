/** Converts the keys and values of a table to text and back, by the codecs that the store has recorded for it. */
package io.cairn.engine.cli.text;

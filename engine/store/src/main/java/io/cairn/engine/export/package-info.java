/** Writes and reads the export format of docs/formats/export.md. This package is internal. */
package io.cairn.engine.export;

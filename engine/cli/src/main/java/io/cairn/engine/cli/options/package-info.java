/** The options that several commands share, and the parsers of their values. */
package io.cairn.engine.cli.options;

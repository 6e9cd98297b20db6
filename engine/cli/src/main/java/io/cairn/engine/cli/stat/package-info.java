/** The command {@code stat}, and its reports of a node's counters. */
package io.cairn.engine.cli.stat;

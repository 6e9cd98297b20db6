/** The commands {@code kv} and {@code watch}, and the readers of the lines that {@code kv load} and {@code kv batch} take. */
package io.cairn.engine.cli.kv;

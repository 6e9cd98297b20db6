/** The commands that copy a store: {@code backup}, {@code restore}, {@code checkpoint}, {@code export} and {@code import}. */
package io.cairn.engine.cli.backup;

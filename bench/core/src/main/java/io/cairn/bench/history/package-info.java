/** The history file format, which {@code torture} writes and {@code check-history} reads. */
package io.cairn.bench.history;

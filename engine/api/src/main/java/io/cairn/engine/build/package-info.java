/** Identifies the running program. */
package io.cairn.engine.build;

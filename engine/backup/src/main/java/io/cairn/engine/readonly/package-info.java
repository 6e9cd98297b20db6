/** Reads the directory of a running or stopped node without changing it. This package is internal. */
package io.cairn.engine.readonly;

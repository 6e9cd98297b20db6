/**
 * A pinned version of the state, as iterators and backups read it.
 */
package io.cairn.engine.versions;

/**
 * What a running node reports: its monitor, its disk usage, its event log ({@code events}) and the changes in its log ({@code changes}). It also
 * checks the versions of libraries. The node itself runs in {@code io.cairn.engine.pipeline}, and {@code backup} is a module of its own.
 */
package io.cairn.engine.node;

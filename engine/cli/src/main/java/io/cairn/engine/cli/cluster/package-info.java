/** The commands that run a member and administer a cluster: {@code node} and {@code cluster}. */
package io.cairn.engine.cli.cluster;

/** Connects clients and agents: the clients' channels, the path of a command and its reply, and the positions that the agents publish. */
package io.cairn.engine.pipeline.link;

/** The client API of an engine or cluster: stores, tables, codecs, batches, reply statuses and exceptions. */
package io.cairn.engine.client;

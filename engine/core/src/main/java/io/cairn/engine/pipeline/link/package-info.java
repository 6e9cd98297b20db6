/** Communication between clients and agents: monotonic positions, wake-ups, and mailboxes with one writer for each field. */
package io.cairn.engine.pipeline.link;

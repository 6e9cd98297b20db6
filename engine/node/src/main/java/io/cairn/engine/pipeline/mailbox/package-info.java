/** The mailboxes through which a thread makes a request to an agent or hands it a state. Each field has one writer. */
package io.cairn.engine.pipeline.mailbox;

package io.cairn.engine.rpc.client;

/** Who uses a link, which decides how it is connected. */
public enum LinkKind {
    /** An allocation-free client. It has a connection, and so a flow-control window, of its own. */
    EXCLUSIVE,
    /** The client's stores. They use the shared connection. */
    STORES,
    /** Short requests that must not wait behind those of the stores. They are sent first on the shared connection, or {@link Bypass} it. */
    URGENT
}

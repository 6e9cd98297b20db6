package io.cairn.engine.config;

/** The system calls that make a group of log records durable. */
public enum ForceChoice {
    /** The fastest method for the durability level: {@link #PWRITE} with {@code durability=group}, otherwise {@link #MSYNC}. */
    AUTO,
    /** {@code msync} on the written range of the mapping. */
    MSYNC,
    /** {@code fdatasync} on the segment file. */
    FDATASYNC,
    /** {@code pwrite} of the group, then {@code fdatasync}. The mapping is used only for reads. */
    PWRITE
}

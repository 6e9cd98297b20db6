package io.cairn.bench.cluster;

import io.cairn.engine.net.driver.DatagramLoss;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * Injects packet loss and one-way partitions between member processes. The controlling process and all members map a small file with one byte per
 * ordered pair of members: the percentage of packets to drop. {@link LossyLinks} applies it inside each member's media driver.
 *
 * <p>The machine's network configuration is untouched, so no privileges or cleanup are needed. A last byte records that a packet was dropped.
 *
 * <p>Thread-safe.
 */
public final class Links {
    /** The loss percentage that drops every packet. */
    public static final int FULL_LOSS = 100;
    static final String FILE = "torture.links";
    static final String MEMBER = "torture.member";
    static final String MEMBERS = "torture.members";
    static final String PORT = "torture.port";
    /** Number of consecutive ports reserved for each member. */
    public static final int PORTS = MemberAddresses.PORTS;

    private final Path file;
    private final int members;
    private final int port;
    private final MappedByteBuffer loss;

    /**
     * Creates the links with no packet loss.
     *
     * @param file the shared file, which is created or reset.
     * @param port the first member's port. Each member has ten consecutive ports.
     */
    public Links(final Path file, final int members, final int port) {
        this.file = file;
        this.members = members;
        this.port = port;
        loss = map(file, members);
        heal();
    }

    static MappedByteBuffer map(final Path file, final int members) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            return channel.map(FileChannel.MapMode.READ_WRITE, 0, members * members + 1);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    /** Returns the JVM flags that install {@link LossyLinks} in the given member's process. */
    public List<String> flags(final int id) {
        return List.of(
            "-D" + DatagramLoss.PROPERTY + "=" + LossyLinks.class.getName(),
            "-D" + FILE + "=" + file.toAbsolutePath(),
            "-D" + MEMBER + "=" + id,
            "-D" + MEMBERS + "=" + members,
            "-D" + PORT + "=" + port);
    }

    /**
     * Sets the packet loss in one direction between two members.
     *
     * @param percent the percentage of packets to drop, or {@link #FULL_LOSS} for all.
     */
    public void setLoss(final int from, final int to, final int percent) {
        if (from != to) {
            loss.put(from * members + to, (byte) percent);
        }
    }

    /** Removes the packet loss from all links. */
    public void heal() {
        for (int i = 0; i < members * members; i++) {
            loss.put(i, (byte) 0);
        }
    }

    /** Returns true if any process has dropped a packet, which shows that the faults take effect. */
    public boolean hasLostAny() {
        return loss.get(members * members) != 0;
    }
}

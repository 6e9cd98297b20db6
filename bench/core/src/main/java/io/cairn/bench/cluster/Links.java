package io.cairn.bench.cluster;

import io.cairn.engine.net.driver.DatagramLoss;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Injects packet loss and one-way partitions between member processes. The controlling process and all members map a small file with two longs per
 * ordered pair of members: the percentage of datagrams to drop, and the number dropped. {@link LossyLinks} drops them in each member's media driver.
 *
 * <p>The machine's network configuration is untouched, so no privileges or cleanup are needed.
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
    static final int LINK_LENGTH = 2 * Long.BYTES;
    static final int DROPPED_OFFSET = Long.BYTES;

    private final Path file;
    private final int members;
    private final int port;
    private final UnsafeBuffer loss;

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
        loss.setMemory(0, loss.capacity(), (byte) 0);
    }

    static UnsafeBuffer map(final Path file, final int members) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            return new UnsafeBuffer(channel.map(FileChannel.MapMode.READ_WRITE, 0, members * members * LINK_LENGTH));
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
            loss.putLongVolatile((from * members + to) * LINK_LENGTH, percent);
        }
    }

    /** Removes the packet loss from all links. */
    public void heal() {
        for (int i = 0; i < members * members; i++) {
            loss.putLongVolatile(i * LINK_LENGTH, 0);
        }
    }

    /** Returns the number of datagrams dropped so far on each link. The two directions between a pair of members are separate links. */
    public long[] droppedByLink() {
        return IntStream.range(0, members * members).mapToLong(link -> loss.getLongVolatile(link * LINK_LENGTH + DROPPED_OFFSET)).toArray();
    }

    /** Returns the number of datagrams dropped so far on all links. */
    public long droppedCount() {
        return Arrays.stream(droppedByLink()).sum();
    }

    /** Returns the number of links that have dropped a datagram since {@link #droppedByLink} returned the given counts. */
    public long droppingLinkCount(final long[] droppedBefore) {
        final long[] dropped = droppedByLink();
        return IntStream.range(0, dropped.length).filter(link -> dropped[link] > droppedBefore[link]).count();
    }
}

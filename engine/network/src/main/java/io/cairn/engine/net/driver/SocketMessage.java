package io.cairn.engine.net.driver;

import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;

import static java.nio.ByteOrder.BIG_ENDIAN;

/**
 * The arguments of {@code sendmsg} or {@code recvmsg} on 64-bit Linux, for a run of datagrams of one length, of which the last may be shorter.
 * Owned by one thread.
 *
 * <pre>
 *    0  msghdr    name, its length, iovec, their count, control, its length, flags: 8 bytes each
 *   56  iovec     address, length
 *   72  cmsghdr   length (8), level (4), type (4), the length of each datagram
 *   96  sockaddr  family (2), port (2), and the IPv4 address (4), or the flow (4), IPv6 address (16) and scope (4)
 * </pre>
 */
final class SocketMessage {
    private static final int NAME = 0;
    private static final int NAME_LENGTH = 8;
    private static final int VECTOR = 16;
    private static final int VECTOR_COUNT = 24;
    private static final int CONTROL = 32;
    private static final int CONTROL_LENGTH = 40;
    private static final int FLAGS = 48;
    private static final int DATA = 56;
    private static final int DATA_LENGTH = 64;
    private static final int OPTION = 72;
    private static final int OPTION_LEVEL = 80;
    private static final int OPTION_TYPE = 84;
    private static final int OPTION_VALUE = 88;
    private static final int FAMILY = 96;
    private static final int PORT = 98;
    private static final int IPV4 = 100;
    private static final int IPV6 = 104;
    private static final int SCOPE = 120;
    private static final int END = 124;
    private static final short AF_INET = 2;
    private static final short AF_INET6 = 10;
    private static final int MSG_TRUNC = 0x20;
    private static final int SOURCES_MAX = 8;

    private final UnsafeBuffer fields = new UnsafeBuffer(BufferUtil.allocateDirectAligned(END, Long.BYTES));
    private final byte[] name = new byte[END - FAMILY];
    private final byte[][] namesOfSources = new byte[SOURCES_MAX][END - FAMILY];
    private final InetSocketAddress[] sources = new InetSocketAddress[SOURCES_MAX];
    private int newestSource;

    SocketMessage() {
        fields.putLong(VECTOR, fields.addressOffset() + DATA);
        fields.putLong(VECTOR_COUNT, 1);
        fields.putLong(CONTROL, fields.addressOffset() + OPTION);
    }

    /** Sets the destination, which a socket needs unless it is connected. */
    void destination(final InetSocketAddress peer) {
        useName();
        fields.putShort(PORT, (short)peer.getPort(), BIG_ENDIAN);
        if (peer.getAddress() instanceof final Inet6Address address) {
            fields.putShort(FAMILY, AF_INET6);
            fields.putBytes(IPV6, address.getAddress());
            fields.putInt(SCOPE, address.getScopeId());
        } else {
            fields.putShort(FAMILY, AF_INET);
            fields.putBytes(IPV4, peer.getAddress().getAddress());
        }
    }

    /** Sends all of the run or nothing. Returns its length, or the negated errno value. */
    int send(final int fd, final long address, final int length, final int datagramLength) {
        useData(address, length);
        fields.putLong(OPTION, OPTION_VALUE - OPTION + Short.BYTES);
        fields.putInt(OPTION_LEVEL, UdpOffload.SOL_UDP);
        fields.putInt(OPTION_TYPE, UdpOffload.UDP_SEGMENT);
        fields.putShort(OPTION_VALUE, (short)datagramLength);
        return SocketCalls.send(fd, fields.addressOffset());
    }

    /** Returns the length of the received run, or the negated errno value. If the run does not fit, it ends with the last datagram that does. */
    int receive(final int fd, final long address, final int capacity) {
        useName();
        useData(address, capacity);
        final int length = SocketCalls.receive(fd, fields.addressOffset());
        return length > 0 && (fields.getInt(FLAGS) & MSG_TRUNC) != 0 ? length - length % datagramLength(length) : length;
    }

    /** Returns the length of each datagram of the run that was just received. */
    int datagramLength(final int runLength) {
        final boolean isJoined = fields.getLong(CONTROL_LENGTH) > 0 && fields.getInt(OPTION_LEVEL) == UdpOffload.SOL_UDP &&
            fields.getInt(OPTION_TYPE) == UdpOffload.UDP_GRO && fields.getInt(OPTION_VALUE) > 0;
        return isJoined ? fields.getInt(OPTION_VALUE) : runLength;
    }

    /** Returns the sender of the run that was just received. It allocates only for a sender that is not among the last few. */
    InetSocketAddress source() {
        fields.getBytes(FAMILY, name);
        for (int i = 0; i < SOURCES_MAX; i++) {
            if (sources[i] != null && Arrays.equals(name, namesOfSources[i])) {
                return sources[i];
            }
        }
        newestSource = (newestSource + 1) % SOURCES_MAX;
        sources[newestSource] = new InetSocketAddress(sourceAddress(), Short.toUnsignedInt(fields.getShort(PORT, BIG_ENDIAN)));
        fields.getBytes(FAMILY, namesOfSources[newestSource]);
        return sources[newestSource];
    }

    private InetAddress sourceAddress() {
        final boolean isIpv4 = fields.getShort(FAMILY) == AF_INET;
        final byte[] address = new byte[isIpv4 ? IPV6 - IPV4 : SCOPE - IPV6];
        fields.getBytes(isIpv4 ? IPV4 : IPV6, address);
        try {
            final int scope = isIpv4 ? 0 : fields.getInt(SCOPE);
            return scope == 0 ? InetAddress.getByAddress(address) : Inet6Address.getByAddress(null, address, scope);
        } catch (final UnknownHostException ex) {
            throw new IllegalStateException(ex);
        }
    }

    private void useName() {
        fields.putLong(NAME, fields.addressOffset() + FAMILY);
        fields.putInt(NAME_LENGTH, END - FAMILY);
    }

    private void useData(final long address, final int length) {
        fields.putLong(DATA, address);
        fields.putLong(DATA_LENGTH, length);
        fields.putLong(CONTROL_LENGTH, FAMILY - OPTION);
    }
}

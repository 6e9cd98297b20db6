package io.cairn.engine.net.peer;

import io.cairn.engine.codec.IntroductionMessageEncoder;
import io.cairn.engine.codec.MessageHeaderEncoder;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.ProtocolVersion;
import io.cairn.wal.layout.Crc32c;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.nio.ByteOrder;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class HelloCodecTest {
    private static final int AT = 16;

    private final HelloCodec codec = new HelloCodec();
    private final UnsafeBuffer buffer = new UnsafeBuffer(BufferUtil.allocateDirectAligned(1024, 64));
    private final Hello in = new Hello();

    private int encoded() {
        final Hello out = new Hello();
        out.from = 2;
        out.to = 31;
        out.status = Hello.BOOTSTRAPPING;
        out.incarnation = -5;
        out.clusterId = 77;
        out.listHash = Long.MIN_VALUE;
        out.endpoint = "höst.example:2000";
        out.logTerm = 9;
        out.configurationIndex = 1L << 40;
        out.isReceiverListed = true;
        final int length = codec.encode(out, 0);
        buffer.putBytes(AT, codec.encoded(), 0, length);
        return length;
    }

    @Test
    void shouldGiveBackWhatWasSaid() {
        final int length = encoded();
        assertTrue(codec.isHello(buffer, AT, length));
        assertTrue(codec.decode(buffer, AT, length, in));
        assertEquals(2, in.from);
        assertEquals(31, in.to);
        assertEquals(Hello.BOOTSTRAPPING, in.status);
        assertEquals(-5, in.incarnation);
        assertEquals(77, in.clusterId);
        assertEquals(Long.MIN_VALUE, in.listHash);
        assertEquals(9, in.logTerm);
        assertEquals(1L << 40, in.configurationIndex);
        assertTrue(in.isReceiverListed);
        assertFalse(in.isSenderListed);
        assertEquals("höst.example:2000", in.endpoint);
    }

    @Test
    void shouldFindTheVersionAfterAnyReportAndNoneWhereItIsLeftOut() {
        final Hello out = new Hello();
        out.status = Hello.MEMBER;
        out.endpoint = "h".repeat(Endpoints.LENGTH_MAX - 2) + ":1";
        out.protocolVersion = 200;
        for (final String name : new String[] {"", "kv", "m".repeat(64), "m".repeat(64), "m".repeat(64)}) {
            out.machine.name = name;
            if (name.length() == 64) {
                out.machine.hashes.add();
            }
            final int length = codec.encode(out, 0);
            buffer.putBytes(AT, codec.encoded(), 0, length);
            assertTrue(codec.decode(buffer, AT, length, in));
            assertEquals(200, in.protocolVersion);

            final int checksumAt = AT + MessageHeaderEncoder.ENCODED_LENGTH + IntroductionMessageEncoder.checksumEncodingOffset();
            buffer.putInt(checksumAt, 0, ByteOrder.LITTLE_ENDIAN);
            buffer.putInt(checksumAt, Crc32c.compute(buffer, AT, length - 1), ByteOrder.LITTLE_ENDIAN);
            assertTrue(codec.decode(buffer, AT, length - 1, in));
            assertEquals(ProtocolVersion.UNSTATED, in.protocolVersion);
            assertEquals(name, in.machine.name);
            assertEquals(out.machine.hashes.size(), in.machine.hashes.size());
        }
    }

    @Test
    void shouldMakeNoNewNameOfOneThatItKnows() {
        final Hello out = new Hello();
        out.status = Hello.MEMBER;
        out.endpoint = "127.0.0.1:2000";
        final int length = codec.encode(out, 0);
        buffer.putBytes(AT, codec.encoded(), 0, length);
        assertTrue(codec.decode(buffer, AT, length, in));
        final String first = in.endpoint;
        assertTrue(codec.decode(buffer, AT, length, in));
        assertSame(first, in.endpoint);
    }

    @Test
    void shouldRefuseEveryDamagedByteAndEveryOtherLength() {
        final int length = encoded();
        for (int i = 0; i < length; i++) {
            buffer.putByte(AT + i, (byte)(buffer.getByte(AT + i) ^ 0x40));
            assertFalse(codec.isHello(buffer, AT, length) && codec.decode(buffer, AT, length, in), "byte " + i);
            buffer.putByte(AT + i, (byte)(buffer.getByte(AT + i) ^ 0x40));
        }
        for (int shorter = 0; shorter < length; shorter++) {
            assertFalse(codec.isHello(buffer, AT, shorter) && codec.decode(buffer, AT, shorter, in), "length " + shorter);
        }
        assertFalse(codec.decode(buffer, AT, length + 1, in));
        assertTrue(codec.decode(buffer, AT, length, in));
    }

    @Test
    void shouldRefuseANameThatIsNoText() {
        final Hello out = new Hello();
        out.status = Hello.MEMBER;
        out.endpoint = "127.0.0.1:2000";
        final int length = codec.encode(out, 0);
        buffer.putBytes(AT, codec.encoded(), 0, length);
        buffer.putByte(AT + length - 2, (byte)0xFF);
        final int checksumAt = AT + MessageHeaderEncoder.ENCODED_LENGTH + IntroductionMessageEncoder.checksumEncodingOffset();
        buffer.putInt(checksumAt, 0, ByteOrder.LITTLE_ENDIAN);
        buffer.putInt(checksumAt, Crc32c.compute(buffer, AT, length), ByteOrder.LITTLE_ENDIAN);
        assertFalse(codec.decode(buffer, AT, length, in));
    }

    @Test
    void shouldNameTheSenderOfAShortBlock() {
        final int blockLength = IntroductionMessageEncoder.unheardEncodingOffset();
        final int missing = IntroductionMessageEncoder.BLOCK_LENGTH - blockLength;
        final int length = encoded() - missing;
        final int blockEnd = MessageHeaderEncoder.ENCODED_LENGTH + blockLength;
        buffer.putBytes(AT + blockEnd, codec.encoded(), blockEnd + missing, length - blockEnd);
        buffer.putShort(AT, (short)blockLength, ByteOrder.LITTLE_ENDIAN);
        final int checksumAt = AT + MessageHeaderEncoder.ENCODED_LENGTH + IntroductionMessageEncoder.checksumEncodingOffset();
        buffer.putInt(checksumAt, 0, ByteOrder.LITTLE_ENDIAN);
        buffer.putInt(checksumAt, Crc32c.compute(buffer, AT, length), ByteOrder.LITTLE_ENDIAN);
        assertTrue(codec.decode(buffer, AT, length, in));
        assertFalse(in.isReceiverSilent);
        assertEquals(2, in.from);
        assertEquals(0, in.configurationIndex);
        assertEquals("höst.example:2000", in.endpoint);
    }
}

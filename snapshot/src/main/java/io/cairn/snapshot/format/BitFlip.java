package io.cairn.snapshot.format;

/**
 * Locates a single flipped bit from a checksum mismatch, so that damage can be reported by byte rather than by page. CRC32C is linear: flipping a bit
 * changes the checksum by a value that depends only on the bit's distance from the end. These values are distinct in any message shorter than 2^31
 * bits, so the XOR of the two checksums identifies the bit.
 */
public final class BitFlip {
    private static final int POLYNOMIAL = 0x82F63B78;

    private BitFlip() {
    }

    /**
     * Returns the offset of the byte in which one flipped bit would explain the mismatch, or -1 if no single bit does.
     *
     * @param length the message length in bytes, below 2^28.
     * @param computed the checksum of the bytes as read.
     * @param stated the expected checksum.
     */
    public static int offset(final int length, final int computed, final int stated) {
        final int difference = computed ^ stated;
        int syndrome = POLYNOMIAL;
        for (int i = length - 1; i >= 0; i--) {
            for (int bit = 7; bit >= 0; bit--) {
                if (syndrome == difference) {
                    return i;
                }
                syndrome = (syndrome >>> 1) ^ ((syndrome & 1) == 0 ? 0 : POLYNOMIAL);
            }
        }
        return -1;
    }
}

package io.cairn.engine.client;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Authenticates both sides with a shared secret, using HMAC-SHA256 over a nonce from each side. The secret is never sent or printed. Thread-safe.
 *
 * <p>Systems save the same text differently: with a byte-order mark, as UTF-16, or with other line ends. Each side signs with its own bytes, and
 * accepts a MAC made with the same text in any of these forms.
 *
 * <p>To rotate a secret, use {@link #accepting}.
 */
public final class SharedSecret implements Authenticator {
    /** The minimum length of a secret, in bytes. */
    public static final int SECRET_BYTES_MIN = 16;

    private static final int SECRET_BYTES_MAX = 4_096;
    private static final int RANDOM_BYTES = 32;
    private static final String ALGORITHM = "HmacSHA256";
    private static final byte CLIENT = 1;
    private static final byte MEMBER = 2;
    private static final byte[] PURPOSE = "cairn client connection 1".getBytes(StandardCharsets.US_ASCII);

    private final SecretKeySpec key;
    /** The keys from which other keys are derived: the own one, and then those of other forms of its text, if they differ. */
    private final List<SecretKeySpec> rootKeys;
    private final List<SecretKeySpec> acceptedKeys;
    private final List<SharedSecret> acceptedSecrets;
    private final SecureRandom random = new SecureRandom();

    /**
     * Creates an authenticator with a copy of the given secret.
     *
     * @throws EngineException if the secret is shorter than {@link #SECRET_BYTES_MIN}.
     */
    public SharedSecret(final byte[] secret) {
        this(secret, secret);
    }

    private SharedSecret(final byte[] secret, final byte[] file) {
        if (secret.length < SECRET_BYTES_MIN) {
            throw new EngineException("the secret has " + secret.length + " bytes: use at least " + SECRET_BYTES_MIN);
        }
        key = new SecretKeySpec(secret, ALGORITHM);
        final List<byte[]> forms = new ArrayList<>(List.of(secret));
        forms.addAll(SecretFile.secretsOfSameText(file));
        // The file is not text if a line end in another encoding was appended to it, but its secret is.
        forms.addAll(SecretFile.secretsOfSameText(secret));
        rootKeys = distinctKeys(forms.stream().map(SecretFile::root));
        forms.add(SecretFile.root(secret));
        acceptedKeys = distinctKeys(forms.stream());
        acceptedSecrets = List.of();
    }

    private SharedSecret(final SharedSecret own, final List<SharedSecret> acceptedSecrets) {
        key = own.key;
        rootKeys = own.rootKeys;
        acceptedKeys = own.acceptedKeys;
        this.acceptedSecrets = acceptedSecrets;
    }

    /**
     * Returns an authenticator that signs with this secret and also accepts the given ones, for members during a secret rotation. It responds to a
     * client with the secret that the client used.
     */
    public SharedSecret accepting(final List<SharedSecret> others) {
        final List<SharedSecret> all = new ArrayList<>(acceptedSecrets);
        all.addAll(others);
        return new SharedSecret(this, List.copyOf(all));
    }

    /**
     * Derives keys for a purpose other than the client handshake. A derived key reveals nothing about the secret.
     *
     * @param purpose a label that is unique to this use.
     * @return a 32-byte key for this secret, followed by one for each accepted secret, and then those that another system derives from the same
     *     texts, if they differ. Sign with the first, and accept all.
     */
    public List<byte[]> keysFor(final String purpose) {
        final List<SharedSecret> secrets = withAccepted().toList();
        final List<byte[]> keys = new ArrayList<>();
        final byte[] label = purpose.getBytes(StandardCharsets.UTF_8);
        secrets.forEach(secret -> keys.add(mac(secret.rootKeys.get(0), label)));
        secrets.forEach(secret -> secret.rootKeys.stream().skip(1).forEach(root -> keys.add(mac(root, label))));
        return keys;
    }

    private Stream<SharedSecret> withAccepted() {
        return Stream.concat(Stream.of(this), acceptedSecrets.stream().flatMap(SharedSecret::withAccepted));
    }

    private static List<SecretKeySpec> distinctKeys(final Stream<byte[]> secrets) {
        return secrets.map(secret -> new SecretKeySpec(secret, ALGORITHM)).distinct().toList();
    }

    /**
     * Reads a secret from a file, ignoring leading and trailing white space. The file should be readable only by its owner.
     *
     * @throws EngineException if the file cannot be read, or the secret is too short or too long.
     */
    public static SharedSecret ofFile(final Path file) {
        try {
            if (Files.size(file) > SECRET_BYTES_MAX) {
                throw new EngineException(file + ": longer than a secret of " + SECRET_BYTES_MAX + " bytes; name a file that holds the secret alone");
            }
            final byte[] saved = Files.readAllBytes(file);
            final byte[] secret = SecretFile.secret(saved);
            if (secret.length < SECRET_BYTES_MIN) {
                throw new EngineException(file + ": the secret has " + secret.length + " bytes: use at least " + SECRET_BYTES_MIN);
            }
            return new SharedSecret(secret, saved);
        } catch (final NoSuchFileException ex) {
            throw new EngineException(file + ": no such file; name a file that holds the secret", ex);
        } catch (final IOException ex) {
            throw new EngineException(file + ": cannot be read: " + ex.getMessage(), ex);
        }
    }

    private byte[] randomBytes() {
        final byte[] bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        return bytes;
    }

    @Override
    public byte[] hello() {
        return randomBytes();
    }

    @Override
    public byte[] challenge() {
        return randomBytes();
    }

    @Override
    public byte[] answer(final byte[] hello, final byte[] challenge) {
        return mac(key, CLIENT, hello, challenge);
    }

    @Override
    public boolean isAnswerGood(final byte[] hello, final byte[] challenge, final byte[] answer) {
        boolean isGood = isMacValid(CLIENT, hello, challenge, answer);
        for (final SharedSecret other : acceptedSecrets) {
            isGood |= other.isAnswerGood(hello, challenge, answer);
        }
        return isGood;
    }

    @Override
    public byte[] proof(final byte[] hello, final byte[] challenge) {
        return mac(key, MEMBER, hello, challenge);
    }

    @Override
    public byte[] proof(final byte[] hello, final byte[] challenge, final byte[] answer) {
        if (!isMacValid(CLIENT, hello, challenge, answer)) {
            for (final SharedSecret other : acceptedSecrets) {
                if (other.isAnswerGood(hello, challenge, answer)) {
                    return other.proof(hello, challenge, answer);
                }
            }
        }
        return proof(hello, challenge);
    }

    @Override
    public boolean isProofGood(final byte[] hello, final byte[] challenge, final byte[] proof) {
        boolean isGood = isMacValid(MEMBER, hello, challenge, proof);
        for (final SharedSecret other : acceptedSecrets) {
            isGood |= other.isProofGood(hello, challenge, proof);
        }
        return isGood;
    }

    /** Verifies a MAC in constant time. The nonces must have their fixed length, so that an attacker cannot shift bytes from one to the other. */
    private boolean isMacValid(final byte side, final byte[] hello, final byte[] challenge, final byte[] given) {
        boolean isGood = false;
        for (final SecretKeySpec other : acceptedKeys) {
            isGood |= MessageDigest.isEqual(mac(other, side, hello, challenge), given);
        }
        return isGood && hello.length == RANDOM_BYTES && challenge.length == RANDOM_BYTES;
    }

    private static byte[] mac(final SecretKeySpec secret, final byte side, final byte[] hello, final byte[] challenge) {
        return mac(secret, PURPOSE, new byte[] {side}, hello, challenge);
    }

    private static byte[] mac(final SecretKeySpec secret, final byte[]... parts) {
        try {
            final Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(secret);
            for (final byte[] part : parts) {
                mac.update(part);
            }
            return mac.doFinal();
        } catch (final GeneralSecurityException ex) {
            throw new EngineException("this JVM has no " + ALGORITHM + ": use one that has", ex);
        }
    }

    @Override
    public String toString() {
        return "SharedSecret";
    }
}

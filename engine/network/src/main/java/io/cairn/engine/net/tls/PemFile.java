package io.cairn.engine.net.tls;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.SavedText;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The text of a PEM file (RFC 7468). Text between blocks and blocks of other types are ignored, so one file may hold both certificate and key. A byte
 * order mark, UTF-16, any line ending and indentation are accepted.
 *
 * @param purpose the file's role in error messages, such as "CA" or "key".
 */
record PemFile(String purpose, Path path, String text) {
    private static final int CHARS_MAX = 4 << 20;
    private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,40})-----");
    private static final Pattern WHITE_SPACE = Pattern.compile("\\s+");

    private record Block(String label, String body) {
    }

    static PemFile read(final String purpose, final Path path) {
        final PemFile empty = new PemFile(purpose, path, "");
        try {
            return new PemFile(purpose, path, SavedText.readAllowingNul(path, CHARS_MAX));
        } catch (final SavedText.UnreadableException ex) {
            throw empty.error("is not a PEM file: " + ex.getMessage());
        } catch (final NoSuchFileException ex) {
            throw empty.error("does not exist: check the path");
        } catch (final AccessDeniedException ex) {
            throw empty.error("cannot be read: give this user permission to read it");
        } catch (final IOException ex) {
            throw empty.error("cannot be read (" + ex.getMessage() + "): name a PEM file");
        }
    }

    /** Returns the certificates in file order, or throws if there is none. */
    List<X509Certificate> certificates() {
        final List<X509Certificate> certificates = new ArrayList<>();
        for (final Block block : blocks()) {
            try {
                if (block.label.endsWith("CERTIFICATE")) {
                    certificates.add(
                        (X509Certificate)CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(decode(block))));
                }
            } catch (final CertificateException ex) {
                throw error("has a damaged certificate (number " + (certificates.size() + 1) + "): copy the file again");
            }
        }
        if (certificates.isEmpty()) {
            throw error("has no BEGIN CERTIFICATE line: name a PEM file, or convert a binary one with openssl x509 -inform der");
        }
        return certificates;
    }

    /** Returns the first private key in the file. */
    PrivateKey privateKey() {
        final Block block = blocks().stream().filter(each -> each.label.endsWith("PRIVATE KEY")).findFirst()
            .orElseThrow(() -> error("has no BEGIN PRIVATE KEY line: name a PEM file, or convert a binary one with openssl pkey -inform der"));
        if (block.label.startsWith("ENCRYPTED") || block.body.contains("Proc-Type:")) {
            throw error("is protected by a passphrase: decrypt it with openssl pkey, or pass an SSLContext");
        }
        try {
            return switch (block.label) {
                case "PRIVATE KEY" -> PrivateKeys.ofPkcs8(decode(block));
                case "RSA PRIVATE KEY" -> PrivateKeys.ofPkcs1(decode(block));
                case "EC PRIVATE KEY" -> PrivateKeys.ofSec1(decode(block));
                default -> throw error("has a key in the format " + block.label + ": use PKCS#8, PKCS#1 or SEC1");
            };
        } catch (final GeneralSecurityException ex) {
            throw error("has a damaged key, or one of an unsupported type: use RSA, ECDSA with a named NIST curve, or Ed25519");
        }
    }

    private List<Block> blocks() {
        final List<Block> blocks = new ArrayList<>();
        for (final Matcher begin = BEGIN.matcher(text); begin.find();) {
            final int end = text.indexOf("-----", begin.end());
            if (end < 0 || !text.startsWith("-----END " + begin.group(1) + "-----", end)) {
                throw error("is truncated: the END " + begin.group(1) + " line is missing; copy the file again");
            }
            blocks.add(new Block(begin.group(1), text.substring(begin.end(), end)));
        }
        return blocks;
    }

    private byte[] decode(final Block block) {
        try {
            return Base64.getDecoder().decode(WHITE_SPACE.matcher(block.body).replaceAll(""));
        } catch (final IllegalArgumentException ex) {
            throw error("has a " + block.label + " that is not valid Base64: copy the file again");
        }
    }

    EngineException error(final String problem) {
        return new EngineException(this + " " + problem);
    }

    /** Omits the file's text, which may contain a private key. */
    @Override
    public String toString() {
        return "the " + purpose + " file " + path;
    }
}

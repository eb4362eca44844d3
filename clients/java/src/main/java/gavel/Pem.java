package gavel;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The blocks of a PEM file. */
record Pem(Path file, List<Block> blocks) {
    private static final Pattern BLOCK = Pattern.compile(
            "(?<![^\\n])-----BEGIN ([A-Z0-9 ]+)-----[ \\t\\r]*\\n([^-]*+(?:-(?!----)[^-]*+){0,8})(?<=\\n)"
                    + "-----END \\1-----[ \\t\\r]*(?![^\\n])");
    private static final Pattern MARK = Pattern.compile("-----(?:BEGIN|END)");

    /** The content of a block with a passphrase is null. */
    record Block(String label, byte[] der) {}

    static Pem read(Path file) {
        return parse(file, Renewable.textOf(file, " in PEM format"));
    }

    static Pem parse(Path file, String text) {
        try {
            List<Block> blocks = BLOCK.matcher(text).results().map(each ->
                    block(each.group(1), each.group(2))).toList();
            if (MARK.matcher(text).results().count() == 2L * blocks.size()) {
                return new Pem(file, blocks);
            }
        } catch (IllegalArgumentException e) {
            throw malformed(file);
        }
        throw malformed(file);
    }

    private static GavelException malformed(Path file) {
        return Renewable.badFile(file, "has an incomplete or malformed PEM block; each BEGIN and END must be on its "
                + "own line, without indentation");
    }

    private static Block block(String label, String body) {
        boolean hasPassphrase = label.startsWith("ENCRYPTED ") || body.startsWith("Proc-Type:");
        return new Block(label, hasPassphrase ? null : Base64.getDecoder().decode(body.replaceAll("\\s", "")));
    }

    List<Block> labelled(String ending) {
        return blocks.stream().filter(each -> each.label.endsWith(ending)).toList();
    }

    /** Returns at least one certificate. */
    List<X509Certificate> certificates() {
        List<X509Certificate> all = new ArrayList<>();
        try {
            for (Block each : labelled("CERTIFICATE")) {
                all.add((X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(stream(each)));
            }
        } catch (GeneralSecurityException e) {
            throw Renewable.badFile(file, "contains a corrupt certificate");
        }
        if (all.isEmpty()) {
            throw Renewable.badFile(file, "contains no certificate in PEM format");
        }
        return all;
    }

    List<X509CRL> revocationLists() {
        List<X509CRL> all = new ArrayList<>();
        try {
            for (Block each : labelled("CRL")) {
                all.add((X509CRL) CertificateFactory.getInstance("X.509").generateCRL(stream(each)));
            }
        } catch (GeneralSecurityException e) {
            throw Renewable.badFile(file, "contains a corrupt revocation list");
        }
        return all;
    }

    private static InputStream stream(Block block) {
        return new ByteArrayInputStream(block.der == null ? new byte[0] : block.der);
    }

    /** Returns the private key, which must belong to the public one. */
    PrivateKey keyFor(PublicKey publicKey) {
        Block block = labelled("PRIVATE KEY").stream().findFirst()
                .orElseThrow(() -> Renewable.badFile(file, "contains no private key in PEM format"));
        if (block.der == null) {
            throw Renewable.badFile(file, "contains a key with a passphrase; remove it with openssl pkey");
        }
        String algorithm = publicKey.getAlgorithm();
        try {
            PrivateKey key = KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(
                    block.label.equals("PRIVATE KEY") ? block.der : asPkcs8(block.der, publicKey.getEncoded())));
            Signature signature = Signature.getInstance(
                    Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA").getOrDefault(algorithm, algorithm));
            signature.initSign(key);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            if (signature.verify(signed)) {
                return key;
            }
        } catch (GeneralSecurityException e) {
            throw Renewable.badFile(file, "contains a key that is corrupt, or does not match the certificate");
        }
        throw Renewable.badFile(file, "contains a key that does not match the certificate");
    }

    /** Java reads only PKCS #8, which is a traditional key after the algorithm with which a public key begins. */
    private static byte[] asPkcs8(byte[] key, byte[] publicKey) {
        int at = 2 + (publicKey[1] < 0 ? publicKey[1] & 0x7f : 0);
        byte[] algorithm = Arrays.copyOfRange(publicKey, at, at + 2 + (publicKey[at + 1] & 0x7f));
        return der(0x30, new byte[] {2, 1, 0}, algorithm, der(0x04, key));
    }

    /** Encodes an element of less than 64 KiB. */
    private static byte[] der(int tag, byte[]... parts) {
        int size = Stream.of(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        out.writeBytes(size < 0x80 ? new byte[0] : size < 0x100 ? new byte[] {(byte) 0x81}
                : new byte[] {(byte) 0x82, (byte) (size >> 8)});
        out.write(size);
        Stream.of(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}

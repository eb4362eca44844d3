package gavel;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;

/** Makes the TLS context from the CA file, the certificate and its key, and a new one when they are renewed. */
final class TlsFiles {
    private static final long CHECK_INTERVAL = 50;

    private final Renewable<Trust> trusts;
    private final Renewable<KeyPair> keyPairs;
    private Trust trust;
    private KeyPair keyPair;
    private SSLContext context;

    /** Each file may be null. */
    TlsFiles(Path ca, Path cert, Path key) {
        trusts = ca == null ? null : new Renewable<>(List.of(ca), CHECK_INTERVAL, last -> Trust.of(Pem.read(ca)));
        keyPairs = cert == null ? null : new Renewable<>(List.of(cert, key != null ? key : keyBeside(cert)),
                CHECK_INTERVAL, last -> readKeyPair(cert, key));
    }

    boolean isConfigured() {
        return trusts != null || hasCertificate();
    }

    boolean hasCertificate() {
        return keyPairs != null;
    }

    synchronized SSLContext context() {
        Trust newTrust = trusts == null ? null : trusts.get();
        KeyPair newKeyPair = keyPairs == null ? null : keyPairs.get();
        if (context == null || newTrust != trust || newKeyPair != keyPair) {
            trust = newTrust;
            keyPair = newKeyPair;
            context = contextOf(keyPair, trust);
        }
        return context;
    }

    /** An HttpClient requires a context even for plaintext. The default one would load all CAs of the system. */
    static SSLContext unusedContext() {
        return new SSLContext(null, null, "none") {};
    }

    /** The certificate must have this name, also if the client connects to one of the name's addresses. */
    static void setServerName(SSLParameters parameters, String host) {
        if (!host.matches("[\\d.]+|.*[:.]|.*:.*")) {
            parameters.setServerNames(List.of(new SNIHostName(host)));
        }
    }

    private static SSLContext contextOf(KeyPair keyPair, Trust trust) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keyPair == null ? null : new KeyManager[] {keyPair},
                    trust == null ? null : new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime lacks TLS", e);
        }
    }

    private static Path keyBeside(Path cert) {
        return cert.resolveSibling(String.valueOf(cert.getFileName()).replaceFirst("\\.[^.]*$", "") + ".key");
    }

    /** Looks for an unnamed key beside the certificate, and then in its file. */
    private static KeyPair readKeyPair(Path cert, Path key) {
        Pem own = Pem.read(cert);
        List<X509Certificate> chain = own.certificates();
        if (key == null && !Files.exists(keyBeside(cert))) {
            return new KeyPair(chain, own);
        }
        try {
            return new KeyPair(chain, Pem.read(key != null ? key : keyBeside(cert)));
        } catch (GavelException e) {
            if (key != null || own.labelled("PRIVATE KEY").isEmpty()) {
                throw e;
            }
            return new KeyPair(chain, own);
        }
    }

    /** As for the command line, an overdue revocation list stays in effect, and a CA needs none. */
    private record Trust(X509TrustManager roots, List<X509CRL> lists) implements X509TrustManager {
        static Trust of(Pem file) {
            try {
                KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
                store.load(null, null);
                for (X509Certificate each : file.certificates()) {
                    store.setCertificateEntry(Integer.toString(store.size()), each);
                }
                TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
                factory.init(store);
                return new Trust((X509TrustManager) factory.getTrustManagers()[0], file.revocationLists());
            } catch (GeneralSecurityException | IOException e) {
                throw Renewable.badFile(file.file(), "cannot be used: " + e.getMessage());
            }
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            roots.checkServerTrusted(chain, type);
            List<X509Certificate> issuers = Stream.concat(Stream.of(chain), Stream.of(getAcceptedIssuers())).toList();
            for (X509Certificate each : chain) {
                if (lists.stream().anyMatch(list -> list.isRevoked(each)
                        && issuers.stream().anyMatch(issuer -> hasSigned(issuer, list)))) {
                    throw new CertificateException("the certificate " + each.getSubjectX500Principal() + " is revoked");
                }
            }
        }

        private static boolean hasSigned(X509Certificate issuer, X509CRL list) {
            try {
                list.verify(issuer.getPublicKey());
                return true;
            } catch (GeneralSecurityException e) {
                return false;
            }
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            throw new CertificateException("a client accepts no connections");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return roots.getAcceptedIssuers();
        }
    }

    /** Presents its certificate whichever CAs the member names, so that the member can report what is wrong. */
    private static final class KeyPair extends X509ExtendedKeyManager {
        private final List<X509Certificate> chain;
        private final PrivateKey key;

        KeyPair(List<X509Certificate> chain, Pem keyFile) {
            this.chain = chain;
            key = keyFile.keyFor(chain.get(0).getPublicKey());
        }

        @Override
        public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
            return chooseClientAlias(types, issuers, null);
        }

        @Override
        public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
            return List.of(types).contains(key.getAlgorithm()) ? "own" : null;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return chain.toArray(X509Certificate[]::new);
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return key;
        }

        @Override
        public String[] getClientAliases(String type, Principal[] issuers) {
            return new String[] {"own"};
        }

        @Override
        public String[] getServerAliases(String type, Principal[] issuers) {
            return null;
        }

        @Override
        public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
            return null;
        }
    }
}

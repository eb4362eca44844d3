package gavel

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// tlsFiles reads the CA file, the certificate and its key. While they are being rewritten, it returns the last
// good contents.
type tlsFiles struct {
	ca, cert, key string

	mutex     sync.Mutex
	lastTrust *trust
	lastPair  *tls.Certificate
	// These are the contents from which the two were parsed. Parsing costs much more than reading.
	trustSource, pairSource string
}

// contentsOf returns "" if the files cannot be compared with an earlier state. A pipe can be read only once.
func contentsOf(paths ...string) string {
	var all strings.Builder
	for _, path := range paths {
		info, err := os.Stat(path)
		if err == nil && !info.Mode().IsRegular() {
			return ""
		}
		saved, err := os.ReadFile(path)
		fmt.Fprintf(&all, "%d %v %s", len(saved), err, saved)
	}
	return all.String()
}

// config returns the configuration for one connection, and the client certificate in it.
func (f *tlsFiles) config(host string) (*tls.Config, *tls.Certificate, error) {
	trusted, err := f.trust()
	if err != nil {
		return nil, nil, err
	}
	pair, err := f.keyPair()
	if err != nil {
		return nil, nil, err
	}
	config := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if trusted != nil {
		config.RootCAs, config.VerifyConnection = trusted.roots, trusted.checkRevocation
	}
	if pair != nil {
		// Config.Certificates would withhold a certificate from another CA, and the member could not report
		// what is wrong.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return pair, nil
		}
	}
	return config, pair, nil
}

func (f *tlsFiles) trust() (*trust, error) {
	if f.ca == "" {
		return nil, nil
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	source := contentsOf(f.ca)
	if source != "" && source == f.trustSource {
		return f.lastTrust, nil
	}
	if trusted, err := readTrust(f.ca); err == nil {
		f.lastTrust, f.trustSource = trusted, source
	} else if f.lastTrust == nil {
		return nil, err
	}
	return f.lastTrust, nil
}

func (f *tlsFiles) keyPair() (*tls.Certificate, error) {
	if f.cert == "" {
		return nil, nil
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	source := contentsOf(f.cert, either(f.key, f.keyBesideCert()))
	if source != "" && source == f.pairSource {
		return f.lastPair, nil
	}
	if pair, err := f.readKeyPair(); err == nil {
		f.lastPair, f.pairSource = pair, source
	} else if f.lastPair == nil {
		return nil, err
	}
	return f.lastPair, nil
}

func (f *tlsFiles) keyBesideCert() string {
	return strings.TrimSuffix(f.cert, filepath.Ext(f.cert)) + ".key"
}

// readKeyPair looks for an unnamed key beside the certificate, and then in its file.
func (f *tlsFiles) readKeyPair() (*tls.Certificate, error) {
	chain, err := readPEM(f.cert)
	if err != nil {
		return nil, err
	}
	if !chain.has("CERTIFICATE") {
		return nil, chain.lacks("certificate")
	}
	beside := f.keyBesideCert()
	if f.key != "" || !exists(beside) {
		return pairWithKey(chain, either(f.key, f.cert))
	}
	pair, err := pairWithKey(chain, beside)
	if err != nil && chain.has("PRIVATE KEY") {
		return pairWithKey(chain, f.cert)
	}
	return pair, err
}

func pairWithKey(chain pemFile, keyPath string) (*tls.Certificate, error) {
	key, err := readPEM(keyPath)
	switch {
	case err != nil:
		return nil, err
	case !key.has("PRIVATE KEY") && key.hasPassphrase:
		return nil, badFile(keyPath, errors.New("contains a key with a passphrase; remove it with openssl pkey"))
	case !key.has("PRIVATE KEY"):
		return nil, key.lacks("private key")
	}
	pair, err := tls.X509KeyPair(chain.blocks, key.blocks)
	if err != nil {
		return nil, badFile(chain.path, fmt.Errorf("cannot be used with the key in %s: %w", keyPath, err))
	}
	return &pair, nil
}

package gavel

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf16"
)

// credentials holds file names. The files are read at each use, so they can be rotated while a lock is held.
type credentials struct{ tokenFile, ca, cert, certKey string }

func credentialsOf(s Settings) credentials {
	if s.Cert == "" {
		s.Cert, s.CertKey = os.Getenv("GAVEL_CERT"), either(s.CertKey, os.Getenv("GAVEL_CERT_KEY"))
	}
	return credentials{absolute(either(s.TokenFile, os.Getenv("GAVEL_TOKEN_FILE"))),
		absolute(either(s.CA, os.Getenv("GAVEL_CA"))), absolute(s.Cert), absolute(s.CertKey)}
}

// absolute resolves a path, because the files are read repeatedly and the program may change its directory.
func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil && path != "" {
		return whole
	}
	return path
}

func (c credentials) tls(host string) (*tls.Config, error) {
	config := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if c.ca != "" {
		text, err := os.ReadFile(c.ca)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s contains no certificate", c.ca)
		}
	}
	if c.cert != "" {
		key := strings.TrimSuffix(c.cert, filepath.Ext(c.cert)) + ".key"
		if !exists(key) {
			key = c.cert
		}
		pair, err := tls.LoadX509KeyPair(c.cert, either(c.certKey, key))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.cert, err)
		}
		// Config.Certificates would withhold a certificate from another CA, and the member could not report
		// what is wrong.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &pair, nil
		}
	}
	return config, nil
}

func (c credentials) token() (string, error) {
	saved, err := os.ReadFile(c.tokenFile)
	if err != nil {
		return "", &Error{Code: "bad-file", Detail: err.Error(), cause: err}
	}
	token := strings.TrimSpace(decodeText(saved))
	if strings.IndexFunc(token, func(r rune) bool { return r < ' ' || r > '~' }) >= 0 {
		return "", failure(nil, "bad-file", "%s must contain only an access token, on one line", c.tokenFile)
	}
	return token, nil
}

// decodeText accepts byte order marks and UTF-16, because editors and shells on Windows write them.
func decodeText(saved []byte) string {
	var order binary.ByteOrder
	switch text := string(saved); {
	case strings.HasPrefix(text, "\xff\xfe"):
		order = binary.LittleEndian
	case strings.HasPrefix(text, "\xfe\xff"):
		order = binary.BigEndian
	default:
		return strings.TrimPrefix(text, "\ufeff")
	}
	var units []uint16
	for rest := saved[2:]; len(rest) >= 2; rest = rest[2:] {
		units = append(units, order.Uint16(rest))
	}
	return string(utf16.Decode(units))
}

package gavel

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// A trust has the CAs and the revocation lists of a CA file.
type trust struct {
	roots *x509.CertPool
	lists []*pkix.CertificateList
}

func readTrust(path string) (*trust, error) {
	file, err := readPEM(path)
	if err != nil {
		return nil, err
	}
	t := &trust{roots: x509.NewCertPool()}
	if !t.roots.AppendCertsFromPEM(file.blocks) {
		return nil, file.lacks("certificate")
	}
	for block, rest := pem.Decode(file.blocks); block != nil; block, rest = pem.Decode(rest) {
		if !strings.HasSuffix(block.Type, "CRL") {
			continue
		}
		// ParseRevocationList rejects lists of version 1, which openssl ca writes unless it numbers them.
		list, err := x509.ParseDERCRL(block.Bytes)
		if err != nil {
			return nil, badFile(path, errors.New("contains a corrupt revocation list"))
		}
		t.lists = append(t.lists, list)
	}
	return t, nil
}

// checkRevocation follows the command line: an overdue list stays in effect, and a CA needs no list.
func (t *trust) checkRevocation(state tls.ConnectionState) error {
	for _, chain := range state.VerifiedChains {
		for i, issuer := range chain[1:] {
			if t.revokes(chain[i], issuer) {
				return fmt.Errorf("the certificate of %s is revoked", chain[i].Subject)
			}
		}
	}
	return nil
}

func (t *trust) revokes(certificate, issuer *x509.Certificate) bool {
	for _, list := range t.lists {
		for _, entry := range list.TBSCertList.RevokedCertificates {
			if entry.SerialNumber.Cmp(certificate.SerialNumber) == 0 && issuer.CheckCRLSignature(list) == nil {
				return true
			}
		}
	}
	return false
}

package certs

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/youmark/pkcs8"

	"valkey/internal/textfile"
	"valkey/internal/vfs"
)

const fileBytesMax = 16 << 20

// readBlocks returns the PEM blocks of a file. One file may hold certificates, keys, parameters and revocation lists in
// any order; each caller picks what it needs.
func readBlocks(fsys vfs.FS, name string) (blocks []*pem.Block, err error) {
	data, err := vfs.ReadFile(fsys, name, fileBytesMax)
	if err != nil {
		return nil, err
	}
	text, err := textfile.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	var trimmed []byte
	for _, line := range textfile.Lines(text) {
		trimmed = append(append(trimmed, line...), '\n')
	}
	for block, rest := pem.Decode(trimmed); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}
	if len(blocks) == 0 {
		_, armor, isText := strings.Cut(string(trimmed), "BEGIN")
		if !isText {
			return nil, fmt.Errorf("%s is not in PEM format; convert DER or PKCS #12 with openssl", name)
		}
		return nil, fmt.Errorf("%s has no complete PEM block: -----BEGIN and -----END need separate lines, with base64 "+
			"between them. %s", name, textfile.Suspect(strings.ReplaceAll(armor, "\n", "")))
	}
	return blocks, nil
}

// certificate is a certificate with the trust settings that OpenSSL's TRUSTED CERTIFICATE blocks add.
type certificate struct {
	*x509.Certificate
	settings struct {
		Trusted  []asn1.ObjectIdentifier `asn1:"optional"`
		Rejected []asn1.ObjectIdentifier `asn1:"optional,tag:0"`
	}
}

// The extended key usages that trust settings name.
var (
	serverAuth = asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 3, 1}
	clientAuth = asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 3, 2}
	anyUsage   = asn1.ObjectIdentifier{2, 5, 29, 37, 0}
)

func (c certificate) trustedFor(usage asn1.ObjectIdentifier) bool {
	covers := func(id asn1.ObjectIdentifier) bool { return id.Equal(usage) || id.Equal(anyUsage) }
	if slices.ContainsFunc(c.settings.Rejected, covers) {
		return false
	}
	return len(c.settings.Trusted) == 0 || slices.ContainsFunc(c.settings.Trusted, covers)
}

// readCertificates returns the certificates of a file, at least one.
func readCertificates(fsys vfs.FS, name string) (all []certificate, err error) {
	blocks, err := readBlocks(fsys, name)
	if err != nil {
		return nil, err
	}
	for _, block := range blocks {
		if !strings.HasSuffix(block.Type, "CERTIFICATE") {
			continue
		}
		c, err := parseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d of %s: %w", len(all)+1, name, err)
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s holds no certificate: its first block is %s", name, blocks[0].Type)
	}
	return all, nil
}

func parseCertificate(der []byte) (c certificate, err error) {
	var first asn1.RawValue
	settings, err := asn1.Unmarshal(der, &first)
	if err == nil && len(settings) > 0 {
		_, err = asn1.Unmarshal(settings, &c.settings)
	}
	if err == nil {
		c.Certificate, err = x509.ParseCertificate(first.FullBytes)
	}
	return c, err
}

// loadPair reads a certificate with its chain, and the key, which may have a passphrase.
func loadPair(fsys vfs.FS, certFile, keyFile, pass string) (pair tls.Certificate, err error) {
	certificates, err := readCertificates(fsys, certFile)
	if err != nil {
		return pair, err
	}
	var chain []byte
	for _, c := range certificates {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	blocks, err := readBlocks(fsys, keyFile)
	if err != nil {
		return pair, err
	}
	i := slices.IndexFunc(blocks, func(b *pem.Block) bool { return strings.HasSuffix(b.Type, "PRIVATE KEY") })
	if i < 0 {
		return pair, fmt.Errorf("%s holds no private key: its first block is %s", keyFile, blocks[0].Type)
	}
	key, err := decrypt(blocks[i], pass)
	if err != nil {
		return pair, fmt.Errorf("%s: %w", keyFile, err)
	}
	if pair, err = tls.X509KeyPair(chain, pem.EncodeToMemory(key)); err != nil {
		return pair, fmt.Errorf("the key in %s does not go with the first certificate in %s: %w", keyFile, certFile, err)
	}
	return pair, nil
}

var errPassphrase = errors.New("the key is encrypted and cannot be decrypted: check tls-key-file-pass, or " +
	"re-encrypt an old key with openssl pkcs8 -topk8 -v2 aes256")

// decrypt decrypts a key in PKCS #8 or in OpenSSL's traditional format. A key without a passphrase is returned as is.
func decrypt(key *pem.Block, pass string) (*pem.Block, error) {
	if key.Type == "ENCRYPTED PRIVATE KEY" {
		parsed, err := pkcs8.ParsePKCS8PrivateKey(key.Bytes, []byte(pass))
		if err != nil {
			return nil, errPassphrase
		}
		der, err := x509.MarshalPKCS8PrivateKey(parsed)
		return &pem.Block{Type: "PRIVATE KEY", Bytes: der}, err
	}
	if !x509.IsEncryptedPEMBlock(key) { //nolint:staticcheck // weak, but still in use
		return key, nil
	}
	der, err := x509.DecryptPEMBlock(key, []byte(pass)) //nolint:staticcheck // the same
	if err != nil {
		return nil, errPassphrase
	}
	return &pem.Block{Type: key.Type, Bytes: der}, nil
}

package object

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"strings"

	"filippo.io/age"

	"valkey/internal/textfile"
)

// Recipients are the public keys to which objects are encrypted. Without any, objects are only compressed.
type Recipients []age.Recipient

// Add adds a public key, or those in a file.
func (r *Recipients) Add(keyOrFile string) error {
	text, err := keyOrFile, error(nil)
	if !strings.HasPrefix(text, "age1") && !hasSecret(text) {
		if text, err = readKeys(keyOrFile); err != nil {
			return err
		}
	}
	if hasSecret(text) {
		return errors.New("that is a secret key: give the public one, which age-keygen -y prints")
	}
	more, err := age.ParseRecipients(strings.NewReader(text)) //nolint:staticcheck // Debian's keys are not post-quantum.
	if err != nil {
		return err
	}
	*r = append(*r, more...)
	_, err = Pack(nil, *r) // Some kinds of keys exclude each other.
	return err
}

// Fingerprint tells sets of recipients apart. It is "" for none.
func (r *Recipients) Fingerprint() string {
	if len(*r) == 0 {
		return ""
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, *r)))
}

// Identities are the secret keys with which objects are read.
type Identities []age.Identity

// Add adds the keys in a file.
func (ids *Identities) Add(file string) error {
	if hasSecret(file) {
		return errors.New("give the name of a file, since other users can read a command line")
	}
	text, err := readKeys(file)
	if err != nil {
		return err
	}
	more, err := age.ParseIdentities(strings.NewReader(text))
	if err != nil { // The library's error may quote the key.
		return fmt.Errorf("%s is not a file of age-keygen, with lines that begin with AGE-SECRET-KEY-", file)
	}
	*ids = append(*ids, more...)
	return nil
}

func hasSecret(text string) bool { return strings.Contains(text, "AGE-SECRET-KEY-") }

// readKeys returns a file without what editors and copying add to its lines.
func readKeys(file string) (string, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	decoded, err := textfile.Decode(content)
	var text strings.Builder
	for _, line := range textfile.Lines(decoded) {
		text.WriteString(strings.TrimSpace(line) + "\n")
	}
	return text.String(), err
}

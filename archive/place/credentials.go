package place

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"valkey/internal/textfile"
)

// credentialsFile provides a profile's keys, and follows changes of the file. The library serializes its calls.
type credentialsFile struct {
	path string
	// content is what the file held when keys were taken from it.
	content []byte
	keys    credentials.Value
}

// usualCredentialsFile returns the file that Amazon's tools would read, or "" if there is none.
func usualCredentialsFile() string {
	if path := os.Getenv("AWS_SHARED_CREDENTIALS_FILE"); path != "" {
		return path
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	path := filepath.Join(home, ".aws", "credentials")
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}

func openCredentialsFile(path string) (credentials.Provider, error) {
	file := &credentialsFile{path: path}
	_, err := file.Retrieve()
	return file, err
}

func (f *credentialsFile) IsExpired() bool {
	// Keys from a credential_process have an end.
	if !f.keys.Expiration.IsZero() && time.Until(f.keys.Expiration) < time.Minute {
		return true
	}
	content, err := os.ReadFile(f.path)
	return err == nil && !bytes.Equal(content, f.content)
}

func (f *credentialsFile) Retrieve() (credentials.Value, error) {
	return f.RetrieveWithCredContext(nil)
}

func (f *credentialsFile) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	content, err := os.ReadFile(f.path)
	if err != nil {
		//nolint:errorlint // fs.ErrNotExist would pass for a missing object
		return credentials.Value{}, fmt.Errorf("cannot read the credentials for S3: %v", err)
	}
	profile := cmp.Or(os.Getenv("AWS_PROFILE"), "default")
	keys, err := credentials.NewFileAWSCredentials(f.path, profile).GetWithContext(cc)
	// The library's error is not shown, since it would quote a line, which may be the secret.
	if err != nil || keys.AccessKeyID == "" || keys.SecretAccessKey == "" {
		if keys, err = readLoosely(content, profile); err != nil {
			return credentials.Value{}, fmt.Errorf("%s %w", f.path, err)
		}
	}
	f.content, f.keys = content, keys
	return keys, nil
}

// readLoosely finds a profile's keys in what people make of that format: with names in capitals, as a list of variables
// without a section, or beside stray lines.
func readLoosely(content []byte, profile string) (keys credentials.Value, err error) {
	text, err := textfile.Decode(content)
	if err != nil {
		return keys, fmt.Errorf("is no text: %w", err)
	}
	values, section, others := map[string]string{}, "default", []string{}
	for _, line := range textfile.Lines(text) {
		line = strings.TrimSpace(line)
		if title, isTitle := strings.CutPrefix(line, "["); isTitle {
			title, _, _ = strings.Cut(title, "]")
			section = strings.TrimPrefix(strings.TrimSpace(title), "profile ")
			others = append(others, "["+section+"]")
		} else if name, value, ok := strings.Cut(line, "="); ok && strings.EqualFold(section, profile) {
			value, _, _ = strings.Cut(strings.TrimSpace(value), " ") // A comment may follow.
			values[strings.ToLower(strings.TrimSpace(strings.TrimPrefix(name, "export ")))] = strings.Trim(value, `"'`)
		}
	}
	keys = credentials.Value{
		AccessKeyID: values["aws_access_key_id"], SecretAccessKey: values["aws_secret_access_key"],
		SessionToken: values["aws_session_token"], SignerType: credentials.SignatureV4,
	}
	switch {
	case keys.AccessKeyID != "" && keys.SecretAccessKey != "":
		return keys, nil
	case values["credential_process"] != "":
		return keys, fmt.Errorf("has a credential_process in [%s] that fails, or a line that is not NAME = VALUE", profile)
	case keys.AccessKeyID != "":
		return keys, fmt.Errorf("has no aws_secret_access_key in [%s]", profile)
	case len(values) == 0 && len(others) > 0 && !slices.Contains(others, "["+profile+"]"):
		return keys, fmt.Errorf("needs a section [%s], or AWS_PROFILE must name one of %s", profile,
			strings.Join(others, ", "))
	}
	return keys, fmt.Errorf("needs a section [%s] with aws_access_key_id and aws_secret_access_key", profile)
}

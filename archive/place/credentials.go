package place

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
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
	if err != nil || keys.AccessKeyID == "" {
		// The parser's error would quote a line, which may be the secret.
		return credentials.Value{}, fmt.Errorf(
			"%s needs a section [%s] with aws_access_key_id and aws_secret_access_key", f.path, profile)
	}
	f.content, f.keys = content, keys
	return keys, nil
}

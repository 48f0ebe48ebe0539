// Package place stores the objects of an archive, in a folder or in an S3 bucket. It knows nothing of their content.
package place

import (
	"context"
	"errors"
	"io"
)

// Place holds immutable objects, whose names are paths with slashes. Any goroutine may use it. No call waits without
// limit for a service that has fallen silent.
type Place interface {
	// String names the place for people, without any secret.
	String() string
	// Prepare makes the place ready for Put. It returns 16 hexadecimal digits that are the same for all who write to
	// this place, on any machine.
	Prepare(ctx context.Context) (id string, err error)
	// Put stores an object durably. It appears whole or not at all. The caller uses a name for one content only, but may
	// repeat a Put that has failed. If that had taken effect after all, the object is left as it is.
	Put(ctx context.Context, name string, content *io.SectionReader) error
	// Get opens an object. The error for a missing one wraps fs.ErrNotExist. That of Get or of a read may wrap
	// ErrUnreadable.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// List returns what is directly in a folder, sorted by name. The root is "". Any other folder that does not exist is
	// empty.
	List(ctx context.Context, folder string) ([]Entry, error)
	// Delete removes the objects that exist, in about the given order. A folder goes with its last object.
	Delete(ctx context.Context, names []string) error
}

// ErrUnreadable says that the place works, but does not hand out one object, as from cold storage.
var ErrUnreadable = errors.New("the place does not hand it out")

// ErrReplaced says that another archive has taken the place of the prepared one, as when its mount has come late.
// A further Prepare accepts it.
var ErrReplaced = errors.New("it holds another archive now")

// Entry is an object or a folder.
type Entry struct {
	// Name has no slash.
	Name     string
	Bytes    int64
	IsFolder bool
}

// S3Options say how to reach a bucket. Empty fields fall back on the usual AWS_* variables.
type S3Options struct {
	// Endpoint is the URL of a service other than Amazon's.
	Endpoint, Region string
	// Addressing is "path" or "virtual": whether requests have the bucket's name in their path or in their host name.
	Addressing string
	// CredentialsFile is in the format of ~/.aws/credentials.
	CredentialsFile string
	// UsesInstance allows asking the cloud for the credentials of the machine or pod.
	UsesInstance bool
}

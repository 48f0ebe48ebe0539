package place

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
)

// Open returns the place at an address, which is a folder or s3://bucket/prefix. It does not contact the service.
func Open(address string, o S3Options) (Place, error) {
	scheme, rest, isURL := strings.Cut(address, "://")
	switch {
	case isURL && strings.EqualFold(scheme, "s3"):
		return openBucket(rest, o)
	case isURL:
		return nil, fmt.Errorf("%s:// is not supported: give a folder or s3://bucket/prefix", scheme)
	case address == "", strings.HasPrefix(strings.ToLower(address), "s3:"):
		return nil, errors.New("the archive's address must be a folder or s3://bucket/prefix")
	case o != S3Options{}:
		return nil, fmt.Errorf("options for S3 were given, but %s is a folder: write s3://bucket/prefix", address)
	}
	root, err := filepath.Abs(address)
	if err != nil {
		return nil, err
	}
	return &folder{root: root}, nil
}

// checkNames refuses paths that would lead out of the place, or that List would hide.
func checkNames(names ...string) error {
	for _, name := range names {
		if !fs.ValidPath(name) || strings.Contains("/"+name, "/.") {
			return fmt.Errorf("%q is not a valid name in an archive", name)
		}
	}
	return nil
}

func checkFolderName(name string) error {
	if name == "" {
		return nil
	}
	return checkNames(name)
}

// isHidden reports whether an entry belongs to the place or its file system. Such entries also reach a bucket, when a
// folder is copied there.
func isHidden(name string) bool {
	return name == "" || name[0] == '.' || name == "lost+found"
}

var errOtherContent = errors.New("it exists already, with other content")

package place

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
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
	f := &folder{root: root}
	if _, err := os.Stat(f.path(idFile)); err == nil { // An archive that has been made there must keep working.
		return f, nil
	}
	if rest, isHome := strings.CutPrefix(address+"/", "~/"); isHome { // No shell expands it after = or in a unit.
		home, err := os.UserHomeDir()
		if err != nil {
			return nil, fmt.Errorf("cannot tell what ~ stands for, so give the whole path: %w", err)
		}
		return &folder{root: filepath.Join(home, rest)}, nil
	}
	if doubt := doubtAbout(address); doubt != "" {
		return nil, fmt.Errorf("%s %s. If you do mean a folder on this machine, write %s", address, doubt, root)
	}
	return f, nil
}

// Doubt returns a warning if p is a folder on this machine although its address looks like something else, or "".
func Doubt(p Place, address string) string {
	if root, _ := filepath.Abs(address); p.String() == root && doubtAbout(address) != "" {
		return fmt.Sprintf("%s is taken as the folder %s on this machine, since that holds an archive", address, root)
	}
	return ""
}

// doubtAbout says what an address that is no URL seems to be, unless that is a folder.
func doubtAbout(address string) string {
	first, _, _ := strings.Cut(address, "/")
	switch lower := strings.ToLower(address); {
	case strings.HasPrefix(lower, "s3//"), strings.HasPrefix(lower, "s3;"), strings.HasPrefix(lower, "arn:"),
		strings.HasSuffix(strings.ToLower(first), ".amazonaws.com"):
		return "looks like a bucket, which is written s3://bucket/prefix"
	case strings.Contains(first, ":"), strings.HasPrefix(address, `\\`), isShare(address):
		return "looks like a folder on another machine: mount it, and give the mount point"
	case strings.IndexAny(address, "~$%\"' ") == 0:
		return "begins with a sign that a shell would have replaced"
	}
	return ""
}

// isShare reports whether an address has the form //host/share. A script that has put a slash too many before an
// existing folder does not mean one.
func isShare(address string) bool {
	rest, ok := strings.CutPrefix(address, "//")
	host, _, _ := strings.Cut(rest, "/")
	_, err := os.Stat("/" + host)
	return ok && err != nil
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

package place

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

const (
	// idFile tells a folder from others, wherever it is mounted, and from its bare mount point.
	idFile = ".id"
	// draftsFolder has the objects that are being written.
	draftsFolder = ".drafts"
)

// folder keeps each object in a file. How long a call waits for a silent file server is up to the mount's options.
type folder struct {
	root string
	// id is nil until Prepare has succeeded.
	id atomic.Pointer[string]
}

func (f *folder) String() string { return f.root }

func (f *folder) path(name string) string { return filepath.Join(f.root, name) }

func (f *folder) Prepare(ctx context.Context) (string, error) {
	if id, err := f.id.Load(), f.checkRoot(); id != nil && !errors.Is(err, ErrReplaced) {
		return *id, err
	}
	id, err := f.readID()
	if errors.Is(err, fs.ErrNotExist) {
		id, err = f.create(ctx)
	}
	if err != nil {
		return "", err
	}
	f.id.Store(&id)
	removeStaleDrafts(f.path(draftsFolder))
	return id, nil
}

// create makes the root and its id. If several processes do so at once, all get the id of the first.
func (f *folder) create(ctx context.Context) (string, error) {
	if err := checkMounted(f.root); err != nil {
		return "", err
	}
	if err := makeFolders("/", f.root); err != nil {
		return "", err
	}
	random := make([]byte, idBytes)
	rand.Read(random)
	line := strings.NewReader(hex.EncodeToString(random) + "\n")
	if err := f.store(ctx, idFile, io.NewSectionReader(line, 0, line.Size())); err != nil {
		return "", err
	}
	return f.readID()
}

func (f *folder) readID() (string, error) {
	line, err := os.ReadFile(f.path(idFile))
	if err != nil {
		return "", err
	}
	id, err := hex.DecodeString(strings.TrimSpace(string(line)))
	if err != nil || len(id) != idBytes {
		return "", fmt.Errorf("%s is damaged: remove it, and restart the archivers", f.path(idFile))
	}
	return hex.EncodeToString(id), nil
}

// checkRoot fails if the root is missing, or is not the one that was prepared. The error never wraps fs.ErrNotExist,
// which would blame a single object.
func (f *folder) checkRoot() error {
	prepared := f.id.Load()
	if prepared == nil {
		_, err := os.Stat(f.root)
		if errors.Is(err, fs.ErrNotExist) {
			return cmp.Or(checkMounted(f.root), fmt.Errorf("the folder %s does not exist", f.root))
		}
		return err
	}
	id, err := f.readID()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the folder %s was removed, replaced or unmounted: bring it back, or restart the archiver to "+
			"begin a new archive there", f.root)
	case err == nil && id != *prepared:
		return fmt.Errorf("the folder %s was removed, replaced or unmounted: %w", f.root, ErrReplaced)
	}
	return err
}

func (f *folder) Put(ctx context.Context, name string, content *io.SectionReader) error {
	if err := errors.Join(ctx.Err(), checkNames(name), f.checkRoot()); err != nil {
		return err
	}
	return f.store(ctx, name, content)
}

func (f *folder) store(ctx context.Context, name string, content *io.SectionReader) error {
	if err := makeFolders(f.root, f.path(draftsFolder)); err != nil {
		return err
	}
	draft, err := os.CreateTemp(f.path(draftsFolder), "")
	if err != nil {
		return err
	}
	defer discardDraft(draft)
	if err := writeDraft(ctx, draft, content); err != nil {
		return err
	}
	target := f.path(name)
	err = f.publish(draft.Name(), target)
	if errors.Is(err, fs.ErrExist) {
		err = checkSize(target, content.Size())
	}
	if err != nil {
		return err
	}
	return syncFolder(filepath.Dir(target))
}

// publish gives a draft its name. It tries again if a Delete has just taken away the empty folder.
func (f *folder) publish(draft, target string) (err error) {
	for range attemptsMax {
		err = makeFolders(f.root, filepath.Dir(target))
		if err == nil {
			err = nameOnce(draft, target)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}

func (f *folder) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := errors.Join(ctx.Err(), checkNames(name)); err != nil {
		return nil, err
	}
	file, err := readAsOwner(f.root, func() (*os.File, error) {
		file, err := os.Open(f.path(name))
		if err != nil {
			err = cmp.Or(f.checkRoot(), markUnreadable(err))
		}
		return file, err
	})
	if err != nil {
		return nil, err
	}
	return storedFile{file}, nil
}

// storedFile is an object that is being read.
type storedFile struct{ file *os.File }

func (s storedFile) Read(b []byte) (int, error) {
	n, err := s.file.Read(b)
	return n, markUnreadable(err)
}

func (s storedFile) Close() error { return s.file.Close() }

func markUnreadable(err error) error {
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, unix.EIO) || errors.Is(err, unix.EISDIR) {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	return err
}

func (f *folder) List(ctx context.Context, name string) ([]Entry, error) {
	if err := errors.Join(ctx.Err(), checkFolderName(name)); err != nil {
		return nil, err
	}
	return readAsOwner(f.root, func() ([]Entry, error) { return f.list(name) })
}

func (f *folder) list(name string) ([]Entry, error) {
	files, err := os.ReadDir(f.path(name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var entries []Entry
	for _, file := range files {
		if isHidden(file.Name()) {
			continue
		}
		info, err := os.Stat(filepath.Join(f.path(name), file.Name()))
		switch {
		case errors.Is(err, fs.ErrNotExist): // deleted meanwhile
		case err != nil:
			return nil, err
		case info.IsDir():
			entries = append(entries, Entry{Name: file.Name(), IsFolder: true})
		default:
			entries = append(entries, Entry{Name: file.Name(), Bytes: info.Size()})
		}
	}
	return entries, f.checkRoot()
}

func (f *folder) Delete(ctx context.Context, names []string) error {
	if err := errors.Join(checkNames(names...), f.checkRoot()); err != nil {
		return err
	}
	removeStaleDrafts(f.path(draftsFolder))
	for _, name := range names {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := os.Remove(f.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		parent := path.Dir(name)
		for parent != "." && removeIfEmpty(f.path(parent)) {
			parent = path.Dir(parent)
		}
	}
	return nil
}

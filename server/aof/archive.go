package aof

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"valkey/internal/vfs"
)

// Archive is a read-only view of an AOF, and of the replaced AOFs kept beside it, as they were at one moment. It holds
// all their files open, so a running server may keep appending to them, rewriting and removing them.
type Archive struct {
	// Folder is the directory of the AOF.
	Folder string
	// generations are ordered oldest first. The last is the current AOF.
	generations []*generation
}

// generation is one AOF, current or replaced: a base file and its incremental files.
type generation struct {
	// name is the path of the manifest, or of the file if the AOF is a single file.
	name  string
	parts []Extent
	// until is the Unix time of the rewrite that replaced this generation, or 0 for the current AOF.
	until int64
	// declared is set by [Archive.SetNames].
	declared DeclaredName
}

// Extent is the first Size bytes of an open file of the AOF.
type Extent struct {
	Sized
	File vfs.File
}

// openTries limits the attempts to open an archive that a running server keeps rewriting.
const openTries = 20

// OpenArchive opens an AOF. name is its manifest, its directory, a server's directory with an appendonlydir, or an old
// single-file AOF.
func OpenArchive(fsys vfs.FS, name string) (a *Archive, err error) {
	if name, err = findLog(fsys, name); err != nil {
		return nil, err
	}
	for range openTries {
		a = &Archive{Folder: path.Dir(name)}
		if err = a.open(fsys, name); err == nil {
			a.pin()
			return a, nil
		}
		a.Close()
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, errRewritten) {
			break
		}
	}
	return nil, err
}

// pin tells a server with a full disk that deleting the files would not help.
func (a *Archive) pin() {
	for _, g := range a.generations {
		for _, p := range g.parts {
			vfs.Pin(p.File)
		}
	}
}

// findLog returns the path of the manifest in directory name, or name itself if that is a file.
func findLog(fsys vfs.FS, name string) (string, error) {
	if info, err := fsys.Stat(name); err != nil || !info.IsDir() {
		return name, err
	}
	names, err := fsys.ReadDir(name)
	if err != nil {
		return "", err
	}
	const usual = "appendonlydir"
	hasUsual := slices.Contains(names, usual)
	switch names = slices.DeleteFunc(names, func(n string) bool { return !isManifestName(n) }); {
	case len(names) == 1:
		return path.Join(name, names[0]), nil
	case len(names) > 1:
		return "", fmt.Errorf("%s has several manifests, %q: name one", name, names)
	case hasUsual:
		return findLog(fsys, path.Join(name, usual))
	}
	return "", fmt.Errorf("%s has no manifest of an append-only file", name)
}

var errRewritten = errors.New("the append-only file is rewritten all the time")

func (a *Archive) open(fsys vfs.FS, name string) error {
	if !isManifestName(path.Base(name)) {
		return a.add(fsys, &generation{name: name}, []Part{{Name: path.Base(name), Kind: Base}})
	}
	m, err := ReadManifest(fsys, name)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if err := a.addReplaced(fsys, path.Base(name)); err != nil {
		return err
	}
	if len(m.Parts()) == 0 {
		return fmt.Errorf("%s names no file", name)
	}
	if err := a.add(fsys, &generation{name: name}, m.Parts()); err != nil {
		return err
	}
	again, err := ReadManifest(fsys, name)
	if err == nil && !slices.Equal(again.Parts(), m.Parts()) {
		return errRewritten
	}
	return err
}

func (a *Archive) addReplaced(fsys vfs.FS, manifestName string) error {
	list, err := ListReplaced(fsys, a.Folder)
	if err != nil {
		return err
	}
	for _, r := range list {
		g := &generation{name: path.Join(r.Folder, manifestName), until: r.Until.Unix()}
		if err := a.addKept(fsys, g); err != nil {
			return fmt.Errorf("%s: %w", g.name, err)
		}
	}
	return nil
}

// addKept adds a replaced AOF. A missing part or a damaged manifest costs only the times that need it.
func (a *Archive) addKept(fsys vfs.FS, g *generation) error {
	m, err := ReadManifest(fsys, g.name)
	if _, isDamaged := errors.AsType[*ManifestError](err); isDamaged {
		g.parts = []Extent{lost(Part{Name: g.name}, err)}
		a.generations = append(a.generations, g)
		return nil
	}
	parts := m.Parts()
	if err != nil || len(parts) == 0 { // Without parts, the directory is still being created or is being removed.
		return err
	}
	if err = a.add(fsys, g, parts); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if again, err := ReadManifest(fsys, g.name); err != nil || !slices.Equal(again.Parts(), parts) {
		return errRewritten
	}
	g.parts = append(g.parts, lost(parts[len(g.parts)], err))
	return nil
}

// lost returns a stand-in for a part, whose reads fail with cause.
func lost(p Part, cause error) Extent { return Extent{Sized{Part: p}, lostFile{cause: cause}} }

type lostFile struct {
	vfs.File
	cause error
}

func (f lostFile) ReadAt([]byte, int64) (int, error) { return 0, f.cause }
func (lostFile) Close() error                        { return nil }

// add opens the parts of g, and appends g to the archive. It drops the previous generation if that is only a prefix of
// g, kept by a rewrite that then failed or has not finished yet.
func (a *Archive) add(fsys vfs.FS, g *generation, parts []Part) error {
	a.generations = append(a.generations, g)
	for _, p := range parts {
		f, err := fsys.Open(path.Join(path.Dir(g.name), p.Name))
		if err != nil {
			return err
		}
		info, err := f.Stat()
		if err != nil {
			return errors.Join(err, f.Close())
		}
		g.parts = append(g.parts, Extent{Sized{p, info.Size()}, f})
	}
	if n := len(a.generations) - 2; n >= 0 && a.generations[n].begins(g) {
		a.generations[n].close()
		a.generations = slices.Delete(a.generations, n, n+1)
	}
	return nil
}

// begins reports whether g's parts are a prefix of other's.
func (g *generation) begins(other *generation) bool {
	same := func(a, b Extent) bool { return a.Sized == b.Sized }
	return len(g.parts) <= len(other.parts) && slices.EqualFunc(g.parts, other.parts[:len(g.parts)], same)
}

func (g *generation) close() {
	for _, p := range g.parts {
		_ = p.File.Close() // The file was only read.
	}
}

// Parts returns the parts of the current AOF, each at its full size.
func (a *Archive) Parts() []Extent { return a.generations[len(a.generations)-1].parts }

// Close closes the files.
func (a *Archive) Close() {
	for _, g := range a.generations {
		g.close()
	}
}

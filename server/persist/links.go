package persist

import (
	"errors"
	"path"
	"slices"

	"valkey/frontend/shell"
	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/setaside"
	rule "valkey/server/setaside/core"
)

// Files are kept by hard links, which need no room. That is safe if the old name goes next. If it stays, an operator
// who copies a backup over it overwrites the kept file too. So every start ends by parting such links: its own, those
// that a crash has left, and the one between the RDB file and the AOF's base that releases up to 0.7.0 made.

// linkParter parts those links.
type linkParter struct {
	*server
	jobs *Jobs
}

// partLinks gives each file that a start may load an inode that nothing else of the server has. It never fails the
// start. loadedLog says that the data came from the AOF. It takes the engine lock itself.
func (l *linkParter) partLinks(loadedLog bool) {
	var outside, parts []string
	manifest := ""
	l.Hold(func() {
		outside = []string{l.DataFile(), shell.PathInDir(l.config, l.config.Appendfilename)}
		manifest = path.Join(l.logFolder(), l.config.Appendfilename+".manifest")
	})
	if files, err := aof.FindFiles(l.fs, manifest); err == nil {
		parts = files.Paths()
	}
	kept := keptPaths(l.keeper.Folder())
	for _, name := range outside {
		others := l.otherNames(name, slices.Concat(parts, kept))
		if !loadedLog || !l.dropSecondName(name, others) {
			l.replaceByCopies(name, others)
		}
	}
	for _, name := range parts {
		l.replaceByCopies(name, l.otherNames(name, kept))
	}
}

// keptPaths lists the files of all items and replaced AOFs, as far as they can be listed.
func keptPaths(folder setaside.Folder) (paths []string) {
	items, _ := folder.List()
	logs, _ := folder.Replaced()
	for _, it := range slices.Concat(items, logs) {
		for _, f := range it.Files {
			paths = append(paths, path.Join(it.Path, f.Name))
		}
	}
	return paths
}

// otherNames returns those paths that are hard links to the named file.
func (l *linkParter) otherNames(name string, paths []string) []string {
	if vfs.Links(l.fs, name) == 1 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(paths), func(other string) bool { return !vfs.AreLinked(name, other) })
}

// dropSecondName removes name if its file has become the base of an AOF, which completes a move. It reports whether it
// has. A dump that was set aside keeps its name, since an operator may mean to load it.
func (l *linkParter) dropSecondName(name string, others []string) bool {
	isDump := func(other string) bool { return path.Base(other) == setaside.DumpFile }
	if len(others) == 0 || slices.ContainsFunc(others, isDump) {
		return false
	}
	if datafile.Remove(l.fs, name, datafile.CopiedTo(l.fs, others[0])) != nil {
		return false
	}
	l.log.Info().Str("file", name).Str("base", others[0]).Msg("Removed a second name of an AOF's base")
	_ = l.fs.SyncDir(path.Dir(name)) // If the name returns, the next start removes it.
	return true
}

// replaceByCopies turns the other names of a file into copies of it.
func (l *linkParter) replaceByCopies(name string, others []string) {
	for _, other := range others {
		if err := l.replaceByCopy(name, other); err != nil {
			l.log.Warn().Err(err).Str("file", name).Str("link", other).
				Msg("A kept file stays a hard link, since it cannot be copied. Replace this file only with mv, never with cp")
		}
	}
}

func (l *linkParter) replaceByCopy(name, other string) error {
	in, err := l.fs.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // The file is only read.
	info, err := in.Stat()
	if err != nil {
		return err
	}
	if !aof.CanSpare(l.fs, path.Dir(other), info.Size()) {
		return rule.DiskSpace
	}
	c := copyFile{fs: l.fs, syncBytes: receivedSync}
	l.Hold(func() { c.temp = l.jobs.tempFile("rdb") })
	out, err := c.receive(in)
	if err != nil {
		return err
	}
	defer c.drop()
	if err := errors.Join(out.Chmod(info.Mode().Perm()), out.Close()); err != nil {
		return err
	}
	if err := datafile.Rename(l.fs, c.temp, other, datafile.CopiedTo(l.fs, c.temp)); err != nil {
		return err
	}
	return l.fs.SyncDir(path.Dir(other))
}

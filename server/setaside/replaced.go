package setaside

import (
	"path"
	"slices"
	"strings"

	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/setaside/core"
)

// replacedPrefix begins the name of an item that is a replaced AOF. The name of that AOF's folder follows.
const replacedPrefix = "replaced-"

// Replaced returns the AOFs that rewrites and restores have replaced, the oldest first. They stay in LogFolder, where
// valkey-check-aof finds them. One that is still being made, or that a crash has left incomplete, has no Form.
func (f Folder) Replaced() ([]Item, error) { return f.replacedNamed("") }

// replacedNamed is like Replaced, but returns only the item of the given name, unless that is empty.
func (f Folder) replacedNamed(name string) (items []Item, err error) {
	logs, err := aof.ListReplaced(f.FS, f.LogFolder)
	for _, log := range logs {
		it := Item{Name: replacedPrefix + path.Base(log.Folder), Path: log.Folder}
		if name != "" && name != it.Name {
			continue
		}
		it.Note = Note{Time: log.Until, Reason: core.Rewritten}
		it.Files = f.files(it.Path)
		for _, file := range it.Files {
			switch {
			case file.Name == aof.RestoredMarker:
				it.Reason = core.Restored
			case path.Ext(file.Name) == ".manifest":
				it.Form = Log
			}
		}
		items = append(items, it)
	}
	return items, err
}

func isReplaced(name string) bool { return strings.HasPrefix(name, replacedPrefix) }

// current lists the files of the AOF that is in use.
func (f Folder) current() Item { return Item{Path: f.LogFolder, Files: f.files(f.LogFolder)} }

// relist reads the folders of logs again, and leaves out those that are gone.
func (f Folder) relist(logs []Item) (left []Item) {
	for _, it := range logs {
		if it.Files = f.files(it.Path); len(it.Files) > 0 {
			left = append(left, it)
		}
	}
	return left
}

// describe prepares logs for [core.Shrink]. Only a base of more than baseBytesMin may be dropped.
func (f Folder) describe(logs []Item, baseBytesMin int64) []core.Log {
	sizes := make([]core.Log, len(logs))
	for i, it := range logs {
		sizes[i] = sizesOf(it)
		sizes[i].Joinable = i > 0 && sizes[i].Base > baseBytesMin && aof.Continues(f.FS, logs[i-1].Path, it.Path)
	}
	return sizes
}

func sizesOf(log Item) core.Log {
	l := core.Log{Restored: log.Reason == core.Restored}
	for _, f := range log.Files {
		if aof.KindOf(f.Name) == aof.Base {
			l.Base = f.Bytes
		}
		if aof.KindOf(f.Name) == aof.Increment {
			l.Increments++
		}
	}
	l.Writes = log.Bytes() - l.Base
	return l
}

// completeJoins completes each [aof.Join] that was interrupted, since its files would count twice.
func (f Folder) completeJoins() {
	logs, _ := f.Replaced() // Trim reports the error.
	for i := 1; i < len(logs); i++ {
		isSharedBase := func(file File) bool {
			return aof.KindOf(file.Name) == aof.Base && slices.Contains(logs[i].Files, file)
		}
		if slices.ContainsFunc(logs[i-1].Files, isSharedBase) {
			_ = aof.Join(f.FS, logs[i-1].Path, logs[i].Path) // It refuses mere namesakes. Otherwise the next call tries again.
		}
	}
}

// isLeftover reports whether a crash has left log without a manifest, and with nothing but second names of files.
func (f Folder) isLeftover(log Item) bool {
	isOnlyName := func(name string) bool { return vfs.Links(f.FS, name) == 1 }
	return log.Form != Log && len(log.Files) > 0 && !slices.ContainsFunc(log.dataPaths(), isOnlyName)
}

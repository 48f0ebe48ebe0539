package persist

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"path"
	"time"

	"valkey/configs"
	"valkey/internal/datafile"
	"valkey/server/aof"
	"valkey/server/setaside"
	rule "valkey/server/setaside/core"
	"valkey/server/snapshot"
)

// This file preserves the files, or ends of files, that are not loaded at startup and would then be destroyed. Their
// writes never reach memory, so the check that guards the data in memory against loss (the discard gate) cannot protect
// them.

// cutExaminedMax limits how much of an AOF part's end is examined before it is cut off. A longer end cannot be just the
// remains of one unfinished batch.
const cutExaminedMax = 64 << 20

// cutWarrant returns the warrant for truncating the AOF part p to at bytes.
func (r *replay) cutWarrant(p aof.Part, at int64) datafile.Warrant {
	return func(string) error { return r.beforeCut(p, at, r.torn) }
}

// beforeCut is called before startup truncates the AOF part p to at bytes. It preserves a copy of the whole AOF if the
// removed end may hold acknowledged writes. torn means that the file ended in the middle of a command or transaction.
func (r *replay) beforeCut(p aof.Part, at int64, torn bool) error {
	applies := false
	// Skip this for DEBUG LOADAOF, which an operator has ordered, and which already holds the engine lock.
	if !r.loader.serving {
		r.Hold(func() { applies = r.preserver.setsAside() })
	}
	if !applies || r.isSetAside || !r.hidesWrites(p, at, torn) {
		return nil
	}
	r.isSetAside = true
	files, err := r.aof.Files()
	if err == nil {
		_, err = r.preserver.keepLog(files, true)
	}
	return r.preserver.cannotSetAside(err)
}

// losesWrites reports whether startup in strict mode is about to truncate complete writes from an AOF part that is
// damaged, but looks as if it merely ended in a torn write.
func (r *replay) losesWrites(p aof.Part, at int64) bool {
	strict := false
	if !r.loader.serving && !r.recovers {
		r.Hold(func() { strict = r.strict() })
	}
	return strict && r.hidesWrites(p, at, true)
}

// cutShort marks the AOF as damaged, in memory and on disk, after complete writes were truncated from part p. Otherwise
// the replication positions noted in the rest of it would understate what the server had, yet show it as having lost
// nothing.
func (r *replay) cutShort(p aof.Part) error {
	r.damaged, r.checkpoint.Position = true, aof.Position{}
	r.log.Warn().Str("file", p.Name).Msg("Whole writes followed the end that was cut off, so the AOF is damaged")
	return r.aof.Spoil(p)
}

// hidesWrites applies aof.HidesWrites to part p from offset at to its end. An end that is unreadable or too long is
// assumed to hold writes.
func (r *replay) hidesWrites(p aof.Part, at int64, torn bool) bool {
	f, err := r.fs.Open(r.aof.Path(p))
	if err != nil {
		return true
	}
	defer func() { _ = f.Close() }() // The file was only read.
	end, err := io.ReadAll(io.LimitReader(io.NewSectionReader(f, at, math.MaxInt64-at), cutExaminedMax))
	return err != nil || len(end) == cutExaminedMax || aof.HidesWrites(end, torn)
}

// keepIgnoredDump sets the RDB file aside if the start has ignored it because appendonly is on. The next save or full
// sync would overwrite it.
func (p *preserver) keepIgnoredDump() error {
	applies, name := false, ""
	p.Hold(func() { applies, name = p.config.SetAside != configs.SetAsideNo, p.DataFile() })
	if !applies {
		return nil
	}
	_, err := p.keepDump(name, rule.Unloaded)
	return p.cannotSetAside(err)
}

// keepIgnoredLog sets aside the files of an AOF that this process has not loaded, before a new AOF replaces them. The
// caller is the only user of those files.
func (p *preserver) keepIgnoredLog(folder, name string) error {
	applies := false
	p.Hold(func() {
		p.instructKeeper()
		applies = p.setsAside()
	})
	manifest := path.Join(folder, name+".manifest")
	files, err := aof.FindFiles(p.fs, manifest)
	strays := errors.Is(err, fs.ErrNotExist) || err == nil && files.First == ""
	if strays {
		files, err = aof.FindStrays(p.fs, manifest)
	}
	if err == nil && !p.logHasData(files) {
		return nil
	}
	if err == nil && strays {
		p.log.Warn().Str("manifest", manifest).Msg("Files of an AOF are not loaded, since the manifest is missing or wrong")
	}
	if !applies {
		return nil
	}
	kept := ""
	if err == nil {
		kept, err = p.keepLog(files, false)
	}
	if err == nil && strays { // A new AOF would append to a stray increment, and the next start would replay both.
		return files.RemoveParts(p.fs, kept)
	}
	return p.cannotSetAside(err)
}

// logHasData reports whether an AOF is more than a base without keys.
func (p *preserver) logHasData(files *aof.Files) bool {
	first, err := p.fs.Stat(files.First)
	return files.Bytes > 0 && (err != nil || files.Bytes > first.Size() || p.dumpWithData(files.First) > 0)
}

// dumpWithData returns the size of the named RDB file, or 0 if it is missing or known to have no key.
func (p *preserver) dumpWithData(name string) int64 {
	info, err := p.fs.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return 0
	}
	f, err := p.fs.Open(name)
	if err != nil {
		return 0
	}
	defer func() { _ = f.Close() }() // The file is only read.
	_, head, _ := snapshot.Look(f)   // After an error head.Empty is false, so an unreadable file counts as having data.
	if head.Empty {
		return 0
	}
	return info.Size()
}

// keepDump sets the named RDB file aside, unless it has no key, and returns the item that has it. It does not need the
// engine lock.
func (p *preserver) keepDump(name string, reason rule.Reason) (item string, err error) {
	bytes, content := p.dumpWithData(name), aof.FingerprintOf(p.fs, name)
	p.dumps.claim(name, content) // After a failure, the caller gives the file up or stops the server.
	if bytes == 0 {
		return "", nil
	}
	items, _ := p.keeper.List() // If the folder cannot be listed, adding an item will fail too, and report the error.
	for _, it := range items {
		if content != "" && aof.FingerprintOf(p.fs, path.Join(it.Path, setaside.DumpFile)) == content {
			return it.Name, nil
		}
	}
	return p.keepFiles(reason, setaside.Dump, bytes, 0, func(folder string) error {
		return aof.LinkSynced(p.keeper.Folder().FS, name, path.Join(folder, setaside.DumpFile))
	})
}

// keepLog sets an AOF aside, and returns the item's folder. With copyLast, its last part may be changed afterwards.
func (p *preserver) keepLog(files *aof.Files, copyLast bool) (kept string, err error) {
	copied := int64(0)
	if copyLast {
		copied = files.LastBytes
	}
	_, err = p.keepFiles(rule.Unloaded, setaside.Log, files.Bytes, copied, func(folder string) error {
		kept = folder
		return files.Duplicate(p.keeper.Folder().FS, folder, copyLast)
	})
	return kept, err
}

// keepFiles preserves data files that were not loaded, as a [setaside.Item] whose folder fill populates. bytes is the
// files' total size, and copied is how much of it takes new disk space; the rest is hard links.
func (p *preserver) keepFiles(reason rule.Reason, form setaside.Form, bytes, copied int64,
	fill func(folder string) error,
) (item string, err error) {
	p.addingFiles.Lock()
	defer p.addingFiles.Unlock()
	room := p.keeper.Room()
	room.Free -= copied
	if err := fits(room, bytes, true); err != nil {
		return "", err
	}
	return p.addSetAside(setaside.Note{
		Time: time.Now(), Reason: reason, Form: form, Position: "unknown", Successor: "none",
	}, fill)
}

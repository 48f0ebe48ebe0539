package persist

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"path"
	"time"

	"valkey/server/aof"
	"valkey/server/setaside"
	rule "valkey/server/setaside/core"
	"valkey/server/snapshot"
)

// This file sets aside what a start leaves out of the data and then destroys. Such writes never reach memory, so the
// gate does not see them.

// cutExaminedMax is the longest end of a part that may pass for the remains of one unfinished batch.
const cutExaminedMax = 64 << 20

// beforeCut sets the whole log aside if a start is about to cut off what may be acknowledged writes. torn says that the
// file broke off.
func (r *replay) beforeCut(p aof.Part, at int64, torn bool) error {
	s := r.s
	applies := false
	if !s.loader.serving { // DEBUG LOADAOF is an order, and holds the engine lock.
		s.Hold(func() { applies = s.setsAside() })
	}
	if !applies || r.kept || !s.hidesWrites(p, at, torn) {
		return nil
	}
	r.kept = true
	files, err := s.appending.log.Files()
	if err != nil {
		return s.notKept(err)
	}
	return s.keepUnloaded(setaside.Log, files.Bytes, files.LastBytes, func(folder string) error {
		return files.Duplicate(folder, true)
	})
}

// losesWrites reports whether a start in strict mode is about to cut whole writes off a part that only looks torn.
func (r *replay) losesWrites(p aof.Part, at int64) bool {
	strict := false
	if !r.s.loader.serving && !r.s.recovers {
		r.s.Hold(func() { strict = r.s.strict() })
	}
	return strict && r.s.hidesWrites(p, at, true)
}

// cutShort marks a log as damaged after that. Its remaining notes would pass the server off as one that has forgotten
// nothing, and they understate what it had.
func (r *replay) cutShort(p aof.Part) error {
	r.damaged, r.checkpoint.Position = true, aof.Position{}
	r.s.log.Warn().Str("file", p.Name).Msg("Whole writes followed the end that was cut off, so the AOF is damaged")
	return r.s.appending.log.Spoil(p)
}

// hidesWrites is aof.HidesWrites for a part from an offset on. An end that cannot be read may hide anything.
func (s *Storage) hidesWrites(p aof.Part, at int64, torn bool) bool {
	f, err := s.fs.Open(s.appending.log.Path(p))
	if err != nil {
		return true
	}
	defer func() { _ = f.Close() }() // nothing was written
	end, err := io.ReadAll(io.LimitReader(io.NewSectionReader(f, at, math.MaxInt64-at), cutExaminedMax))
	return err != nil || len(end) == cutExaminedMax || aof.HidesWrites(end, torn)
}

// keepIgnoredDump sets a data file aside that the start has not loaded because appendonly is on. The next save or full
// sync would overwrite it.
func (s *Storage) keepIgnoredDump() error {
	applies, name := false, ""
	s.Hold(func() { applies, name = s.setsAside(), s.DataFile() })
	if !applies {
		return nil
	}
	bytes := s.dumpWithData(name)
	if bytes == 0 {
		return nil
	}
	return s.keepUnloaded(setaside.Dump, bytes, 0, func(folder string) error {
		return aof.LinkSynced(s.fs, name, path.Join(folder, setaside.DumpFile))
	})
}

// keepIgnoredLog sets a log aside that this process has not loaded, before one that is turned on replaces it. The
// caller has the log's files.
func (s *Storage) keepIgnoredLog(folder, name string) error {
	applies := false
	s.Hold(func() { applies = s.setsAside() && s.appending.request.starts })
	if !applies {
		return nil
	}
	files, err := aof.FindFiles(s.fs, path.Join(folder, name+".manifest"))
	switch {
	case errors.Is(err, fs.ErrNotExist): // A log that lacks a part cannot be kept as one.
		return nil
	case err != nil:
		return s.notKept(err)
	case files.Bytes == 0:
		return nil
	}
	return s.keepUnloaded(setaside.Log, files.Bytes, 0, func(to string) error { return files.Duplicate(to, false) })
}

// dumpWithData is the size of a dump, or 0 if it is missing or known to have no key.
func (s *Storage) dumpWithData(name string) int64 {
	f, err := s.fs.Open(name)
	if err != nil {
		return 0
	}
	defer func() { _ = f.Close() }() // nothing was written
	_, head, _ := snapshot.Look(f)   // A file that cannot be read is not empty.
	info, err := f.Stat()
	if err != nil || head.Empty {
		return 0
	}
	return info.Size()
}

// keepUnloaded makes an item of a size, of which some bytes are copied and the others linked.
// After an error the files must stay as they are.
func (s *Storage) keepUnloaded(form setaside.Form, bytes, copied int64, fill func(folder string) error) error {
	note := setaside.Note{Time: time.Now(), Reason: rule.Unloaded, Form: form, Position: "unknown", Successor: "none"}
	folder, room := s.room()
	room.Free -= copied
	name, err := "", fits(room, bytes, true)
	if err == nil {
		name, err = folder.Add(note, fill)
	}
	if err != nil {
		return s.notKept(err)
	}
	s.announceKept(name, note)
	return nil
}

package aof

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"valkey/store/rdb"
	"valkey/store/rdb/rdbcheck"
)

// DeclaredName returns the usual name of a command, given the one in the AOF. They differ under rename-command.
type DeclaredName func(logged []byte) []byte

// SetNames makes the archive pass the name of each command that it reads through declared.
func (a *Archive) SetNames(declared DeclaredName) {
	for _, g := range a.generations {
		g.declared = declared
	}
}

// walk is a pass over the commands of a generation (an AOF base file and its increments), without running them.
type walk struct {
	// until makes the walk stop at the first timestamp after this Unix time.
	until int64
	// declared is nil if the commands have their usual names.
	declared DeclaredName

	// point is the state after the last command that is not in an open transaction.
	point    Point
	commands int64
	// stamp is the last timestamp passed, or 0 before the first.
	stamp int64
	// stoppedAt is the timestamp after until at which the walk stopped, or 0.
	stoppedAt int64
	flushes   []Flush
	damage    error
	contact   contact

	db    string
	multi bool
}

func (g *generation) walk(until int64) *walk {
	w := &walk{until: until, declared: g.declared, point: Point{Log: g.parts}}
	for i, p := range g.parts {
		err := w.part(p)
		// A running server may also be in the middle of a write.
		tornEnd := errors.Is(err, ErrTruncated) && i == len(g.parts)-1
		if err != nil && !tornEnd {
			w.damage = fmt.Errorf("%s: %w", p.Name, err)
		}
		if err != nil || w.stoppedAt != 0 {
			break
		}
	}
	return w
}

// end returns the last extent of w.point: the file that the walk is in, and how much of it has been passed.
func (w *walk) end() *Extent { return &w.point.Parts[len(w.point.Parts)-1] }

func (w *walk) part(p Extent) error {
	w.point.Parts = append(w.point.Parts, p)
	start, err := w.skipSnapshot(p)
	if err != nil {
		return err
	}
	w.end().Size, w.db = start, "0"
	in, err := NewPartReader(p.File, start, p.Size)
	if err != nil {
		return err
	}
	for b := new(Batch); err == nil; {
		err = in.Next(b)
		if !w.batch(b) {
			return nil
		}
	}
	switch {
	case !errors.Is(err, io.EOF):
		return err
	case w.multi:
		return ErrTruncated
	}
	return nil
}

// skipSnapshot returns the offset at which the commands of an AOF file begin. If a snapshot precedes them, it records
// that snapshot's time.
func (w *walk) skipSnapshot(p Extent) (start int64, err error) {
	head, err := io.ReadAll(io.NewSectionReader(p.File, 0, int64(len("VALKEY"))))
	if err != nil || !isSnapshot(head) {
		return 0, err
	}
	w.point.Unix = baseTime(p.Aux())
	if strings.HasSuffix(p.Name, FormatRDB) {
		return p.Size, nil
	}
	report := rdbcheck.Check(io.NewSectionReader(p.File, 0, p.Size), rdbcheck.Options{Name: p.Name}, io.Discard)
	if !report.Sound {
		return 0, errors.New("its snapshot is damaged")
	}
	return report.Bytes, nil
}

// baseTime returns the Unix time at which a snapshot was made as the base of a log. It returns 0 for a snapshot that
// was made for another purpose, since that may have been loaded much later.
func baseTime(aux map[string]string) (unix int64) {
	if aux["aof-base"] == "1" {
		unix, _ = strconv.ParseInt(aux["ctime"], 10, 64) // An invalid time parses as 0.
	}
	return unix
}

// Aux returns the aux fields at the start of the file's snapshot, if it has one.
func (p Extent) Aux() map[string]string {
	aux := map[string]string{}
	in := rdb.NewReader(io.NewSectionReader(p.File, 0, p.Size), rdb.ReadOptions{Relaxed: true, IgnoreChecksum: true})
	for {
		it, err := in.Next()
		if err != nil || it.Kind != rdb.ItemAux {
			return aux
		}
		aux[string(it.Name)] = string(it.Text)
	}
}

// batch walks over b, and reports whether the walk continues.
func (w *walk) batch(b *Batch) bool {
	stamps, noted := b.Stamps, 0
	for i := 0; i <= len(b.Commands); i++ {
		for ; len(stamps) > 0 && stamps[0].Before == i; stamps = stamps[1:] {
			w.contact.pass(b.Notes[noted:stamps[0].notes])
			noted = stamps[0].notes
			if stamps[0].Unix > w.until {
				w.stoppedAt = stamps[0].Unix
				w.contact.lookAhead(b.Notes[noted:], i)
				return false
			}
			w.stamp = stamps[0].Unix
		}
		if i < len(b.Commands) {
			w.command(&b.Commands[i])
		}
	}
	w.contact.pass(b.Notes[noted:])
	return true
}

func (w *walk) command(c *Command) {
	w.commands++
	called := c.Argv[0]
	if w.declared != nil {
		called = w.declared(called)
	}
	is := func(name string) bool { return bytes.EqualFold(called, []byte(name)) }
	switch {
	case is("SELECT") && len(c.Argv) == 2:
		w.db = string(c.Argv[1])
		return // A SELECT does not advance w.point: the write after it may not be in the file yet.
	case is("MULTI"):
		w.multi = true
	case is("EXEC"):
		w.multi = false
	case is("FLUSHALL"):
		w.flushed(c, "FLUSHALL")
	case is("FLUSHDB"):
		w.flushed(c, "FLUSHDB of database "+w.db)
	}
	if !w.multi {
		w.end().Size, w.point.Unix = c.End, w.stamp
	}
}

func (w *walk) flushed(c *Command, what string) {
	before := w.point
	before.Parts = slices.Clone(before.Parts)
	id := flushID(w.end().Name, c.Start, w.stamp)
	w.flushes = append(w.flushes, Flush{ID: id, What: what, Unix: w.stamp, Before: before})
}

package aof

import (
	"bytes"
	"io"
	"slices"
	"strings"

	"valkey/frontend/resp"
)

// Author is the kind of server that appended a run of commands to an AOF, as far as the annotations show. A server
// appends to the incremental file that it finds, so one file can have commands from Redis and from several of our
// releases.
type Author uint8

// The authors.
const (
	// Anyone is Redis, Valkey, or one of our releases before 0.5.0 running without replicas. None of them writes
	// replication positions or checksums into the AOF.
	Anyone Author = iota
	// Early is one of our releases before 0.5.0, which annotates the AOF with replication positions but writes no
	// checksums.
	Early
	// Summing is release 0.5.0 or later, which writes checksums.
	Summing
)

// Stretch is a run of commands in an AOF that one kind of server (an [Author]) wrote.
type Stretch struct {
	// Part is the index of the AOF file (base or incremental), from 0 in the order of loading.
	Part int
	// Start is the byte offset of the first command in that AOF file.
	Start  int64
	Author Author

	// Heir is the first of our releases that is known to have loaded these commands. It is Anyone if none has left a trace
	// in the file.
	Heir Author
	// Reading is how a load interpreted these commands, as recorded by a later "#MEANING:" line in the AOF, or "". If it
	// is set, Heir is not.
	Reading string
}

// Authors divides an AOF into stretches, runs of commands that one kind of server wrote, in order.
type Authors []Stretch

// At returns the stretch (run of commands by one author) that contains the command at byte offset start of the AOF file
// with the index part.
func (a Authors) At(part int, start int64) Stretch {
	next, _ := slices.BinarySearchFunc(a, start, func(s Stretch, start int64) int {
		if s.Part < part || s.Part == part && s.Start <= start {
			return -1
		}
		return 1
	})
	if next == 0 {
		return Stretch{}
	}
	return a[next-1]
}

// Last returns the AOF's last run of commands by one author, and false if the AOF has no command.
func (a Authors) Last() (Stretch, bool) {
	if len(a) == 0 {
		return Stretch{}, false
	}
	return a[len(a)-1], true
}

// NoteMeaning makes the AOF write a "#MEANING:" line before its next append. The line records how this load interpreted
// the commands for which it is unknown what kind of server wrote them, so that later loads do the same. It must be
// called before Start.
func (l *Log) NoteMeaning(reading string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.meaningNote = resp.MeaningNote + reading + "\r\n"
}

// FindAuthors works out from an AOF's annotations what kind of server wrote each command. It stops at damage, which the
// load reports. summing means that the base file comes from a release that writes checksums. That release is then also
// taken to have written the first incremental file, even if it has no checksum yet.
func FindAuthors(parts []Extent, summing bool) Authors {
	t := tracer{fresh: summing}
	for i, p := range parts {
		t.part = i
		t.read(p)
	}
	return t.stretches
}

// tracer works out, while an AOF is read, which kind of server (the [Author]) wrote each command. Every process begins
// its commands with SELECT, so only at a SELECT can the author change without an annotation.
type tracer struct {
	stretches Authors
	part      int

	// running is the kind of server that wrote the last command or annotation.
	running Author
	// fresh is true if a process that writes checksums has just begun, and has appended no command yet.
	fresh bool

	// summed, noted, heired and covered are indexes into stretches.

	// summed is the first stretch (run of commands by one author) that the next checksum in the AOF covers.
	summed int
	// noted is the first stretch (run of commands) after the last replication-position annotation that an [Early] release
	// wrote, or -1 if this AOF file has no such annotation.
	noted int
	// heired is the first stretch (run of commands) for which no later load is known yet: it has neither an Heir nor a
	// Reading.
	heired int
	// covered is the first stretch (run of commands) to which the last "#MEANING:" line of the AOF applies.
	covered int

	// correctable is true if no command has followed the last "#MEANING:" line, so another such line replaces it.
	correctable bool

	// position is true if the last annotation recorded a replication position. Unless a checksum follows, an [Early]
	// release wrote it.
	position bool
}

func (t *tracer) read(p Extent) {
	start, err := new(walk).skipSnapshot(p)
	if err != nil {
		return
	}
	t.running = Anyone
	t.summed, t.noted = len(t.stretches), -1
	in := NewReader(io.NewSectionReader(p.File, start, p.Size-start), start)
	in.trace = t
	for b := new(Batch); err == nil; {
		err = in.Next(b)
	}
	t.endPosition()
}

// command is called for each command, with its name and byte offset.
func (t *tracer) command(name []byte, start int64) {
	t.endPosition()
	t.correctable = false
	author := t.running
	switch {
	case t.fresh:
		author = Summing
	case bytes.EqualFold(name, []byte("SELECT")):
		author = Anyone
	}
	t.running, t.fresh = author, false
	if n := len(t.stretches); n <= max(t.summed, t.noted, t.heired) || t.stretches[n-1].Author != author {
		t.stretches = append(t.stretches, Stretch{Part: t.part, Start: start, Author: author})
	}
}

// annotation is called for each annotation line.
func (t *tracer) annotation(line []byte) {
	has := func(prefix string) bool { return bytes.HasPrefix(line, []byte(prefix)) }
	if has(checksumPrefix) && !has(checksumRestart) {
		t.position = false
		t.running, t.noted = Summing, -1
		t.attribute(t.summed, Summing)
		t.inherit(Summing, "")
		return
	}
	t.endPosition()
	switch {
	case has(checksumRestart):
		t.inherit(Summing, "")
		t.fresh = true
		t.summed, t.noted = len(t.stretches), -1
	case has(resp.MeaningNote):
		t.noteMeaning(strings.TrimSpace(string(line[len(resp.MeaningNote):])))
	case has(notePrefix), has(strictNotePrefix):
		t.position = true
	}
}

// noteMeaning handles a "#MEANING:" line. A line that follows another without a command between them corrects it.
func (t *tracer) noteMeaning(reading string) {
	if t.correctable {
		t.heired = min(t.heired, t.covered)
	}
	t.covered, t.correctable = t.heired, true
	t.inherit(Anyone, reading)
}

// endPosition handles a replication-position annotation that no checksum has followed. That shows that an [Early]
// release wrote it.
func (t *tracer) endPosition() {
	if !t.position {
		return
	}
	t.position, t.fresh = false, false
	t.running = Early
	if t.noted >= 0 {
		t.attribute(t.noted, Early)
	}
	t.inherit(Early, "")
	t.noted = len(t.stretches)
}

// attribute credits author with all stretches (runs of commands) starting at the index from. It merges them, so that
// memory does not grow with each annotation in the file.
func (t *tracer) attribute(from int, author Author) {
	if from >= len(t.stretches) {
		return
	}
	t.stretches = t.stretches[:from+1]
	t.stretches[from].Author = author
	if from > 0 && t.stretches[from-1].Author == author {
		t.stretches = t.stretches[:from]
	}
	t.heired = min(t.heired, len(t.stretches))
	t.noted = min(t.noted, len(t.stretches))
	t.summed = min(t.summed, len(t.stretches))
}

// inherit records, on all stretches (runs of commands) that have neither yet, which release has loaded them (Heir) and
// how it interpreted them (Reading).
func (t *tracer) inherit(heir Author, reading string) {
	for ; t.heired < len(t.stretches); t.heired++ {
		s := &t.stretches[t.heired]
		s.Heir, s.Reading = heir, reading
	}
}

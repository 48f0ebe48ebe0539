package follow

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"

	"valkey/archive/object"
	"valkey/frontend/resp"
	"valkey/server/repl"
	"valkey/store"
	"valkey/store/rdb"
)

const (
	// segmentBytes ends a segment within its second, since a restore holds many in memory.
	segmentBytes = 8 << 20
	// driftSeconds is the largest step back after which the seconds that come twice are not told apart.
	driftSeconds = 1
	// stampBytesMax is more than any stamp's command takes.
	stampBytesMax = 8 << 10
)

// errJump ends a chain. Within one, time thus only grows, and about as real time does, on which retention relies.
var errJump = errors.New("the primary's clock has jumped, or the fleet has stood still for minutes")

// segmentSink takes the segments that a cutter makes. After an error of add, finish fails too.
type segmentSink interface {
	begin() error
	add(offset int64, b []byte) error
	finish(object.Segment) error
	// noteUnknown says that a command which no replay knows ends at offset.
	noteUnknown(name string, offset int64)
	// noteRepeated says that a second begins at offset, although the chain's date has passed it.
	noteRepeated(second, offset int64)
	// wantsEverySecond reports whether even a second without writes should end a segment.
	wantsEverySecond() bool
}

// cutter divides the stream of one link into segments, and leaves out the commands that are only messages.
type cutter struct {
	in    *scanner
	out   segmentSink
	names Commands

	// open is the current segment, up to the last whole transaction. Its Second is 0 until a new chain's first stamp.
	open object.Segment
	// idleUntil is the second in which open ends at the latest. It is 0 at first, to store a new history at once.
	idleUntil int64
	pending   transaction
	message   []byte
	// isBehind is set while the primary's clock is behind the chain's date.
	isBehind bool
}

// Commands has the names of commands as the servers have them.
type Commands struct {
	// Known are those that a replay can run, in lower case.
	Known map[string]bool
	// Flushes are FLUSHALL and FLUSHDB, and Restores are RESTORE and RESTORE-ASKING.
	Flushes, Restores []string
	// Kinds are the types of values that a replay can hold.
	Kinds *store.Kinds
}

func (c Commands) knows(name []byte) bool {
	var room [64]byte
	lower := append(room[:0], name...)
	for i, letter := range lower {
		if 'A' <= letter && letter <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	return c.Known[string(lower)]
}

// transaction describes the commands after the end of the open segment.
type transaction struct{ isOpen, writes, flushes bool }

// cutStream reads the stream that follows the segment last, until it breaks, and returns why.
func cutStream(from io.Reader, last object.Segment, names Commands, to segmentSink) error {
	c := &cutter{in: newScanner(from, last.End), out: to, names: names, open: last}
	err := c.begin()
	for err == nil {
		err = c.command()
	}
	if c.open.End > c.open.Start && c.open.Second != 0 {
		return cmp.Or(c.out.finish(c.open), err)
	}
	return err
}

// begin opens the next segment. The last may be a predecessor's bundle, so only what goes on is copied from it.
func (c *cutter) begin() error {
	last := c.open
	c.open = object.Segment{
		Start: last.End, End: last.End, Written: last.Written, Second: last.Next, Next: last.Next, Writer: last.Writer,
		History: last.History,
	}
	return c.out.begin()
}

func (c *cutter) cut() error {
	if err := c.out.finish(c.open); err != nil {
		return err
	}
	c.idleUntil = c.open.Next + object.IdleSeconds
	return c.begin()
}

func (c *cutter) command() error {
	name, err := c.in.next()
	if err != nil {
		return err
	}
	is := func(word string) bool { return len(name) == len(word) && bytes.EqualFold(name, []byte(word)) }
	use, t, unknown := c.out.add, &c.pending, ""
	switch {
	case is("REPLCONF") && !t.isOpen:
		return c.replconf()
	case repl.ChangesNothing(name), is("SPUBLISH"):
		use = discard
	case is("MULTI"), is("EXEC"):
		t.isOpen = is("MULTI")
	case !repl.IsInert(name):
		t.writes = true
		t.flushes = t.flushes || slices.ContainsFunc(c.names.Flushes, is)
		if !c.names.knows(name) {
			unknown = string(name)
		}
	}
	err = c.in.pass(use)
	if err == nil && slices.ContainsFunc(c.names.Restores, is) {
		if moduleType, needsLibrary := rdb.LibraryType(c.in.payload, c.names.Kinds); needsLibrary {
			unknown = "RESTORE of " + moduleType
		}
	}
	if unknown != "" {
		c.out.noteUnknown(unknown, c.in.offset)
	}
	if err != nil || t.isOpen {
		return err
	}
	return c.endTransaction()
}

func (c *cutter) endTransaction() error {
	s := &c.open
	if c.pending.flushes && s.Flush == 0 {
		s.Flush = s.End
	}
	s.End = c.in.offset
	if c.pending.writes {
		s.Written = s.End
	}
	c.pending = transaction{}
	if s.Written-s.Start >= segmentBytes {
		return c.cut()
	}
	return nil
}

// replconf reads a message of the primary, which may be a stamp.
func (c *cutter) replconf() error {
	c.message = c.message[:0]
	if err := c.in.pass(func(_ int64, b []byte) error {
		c.message = append(c.message, b[:min(len(b), stampBytesMax-len(c.message))]...)
		return nil
	}); err != nil {
		return err
	}
	if words, n, _ := new(resp.Parser).Next(c.message, nil, &resp.Limits{}); n > 0 { // A longer message is cut off.
		if stamp, ok := repl.ParseStamp(words[len(words)-1]); ok {
			return c.beginSecond(stamp.Second)
		}
	}
	return c.endTransaction()
}

func (c *cutter) beginSecond(second int64) error {
	s := &c.open
	s.Second = cmp.Or(s.Second, second)
	if max(second-s.Second, s.Second-second) > object.JumpSeconds {
		return errJump
	}
	s.End, s.Next = c.in.offset, max(second, s.Second)
	// The last note is for the second at which the clock has caught up, and so ends the one before.
	isNoted := c.isBehind || second < s.Second-driftSeconds
	c.isBehind = isNoted && second < s.Second
	if isNoted {
		c.out.noteRepeated(second, s.End)
	}
	if s.Written > s.Start || s.Next >= c.idleUntil || isNoted || c.out.wantsEverySecond() {
		return c.cut()
	}
	s.Second = s.Next
	return nil
}

package aof

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"

	"valkey/internal/clock"
	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/store/rdb"
	"valkey/store/rdb/rdbcheck"
)

// CheckOptions say which repairs Check makes.
type CheckOptions struct {
	// Fix truncates the damaged end of the last AOF file, if Confirm allows it.
	Fix bool
	// Until truncates the last AOF file at its first timestamp after this Unix time. 0 turns that off.
	Until int64
	// Confirm asks the operator whether to truncate.
	Confirm func() bool
	NowMs   clock.Wall

	// BeforeCut is called before a file is truncated, and may be nil. If it fails, the file stays as it is.
	BeforeCut func() error
	// Ambiguous is called last, if the AOF has commands that Redis may run otherwise. It reports whether a server refuses
	// the AOF for that, and prints why. It may be nil.
	Ambiguous func() bool
}

// ErrUnsound is returned by a Check that fails. The reason has been written to the output.
var ErrUnsound = errors.New("the AOF is not valid")

// Check implements valkey-check-aof. name is a manifest, or an old single-file AOF. The findings are written to out, in
// the words that scripts look for.
func Check(fsys vfs.FS, name string, o CheckOptions, out io.Writer) error {
	c := &checker{fs: fsys, o: o, out: out}
	head, err := c.head(name, manifestLineMax)
	if err != nil {
		return err
	}
	if isManifest(head) {
		return c.parts(name)
	}
	c.say("Start checking Old-Style AOF")
	if err := c.one(name, name, "AOF", true); err != nil {
		return err
	}
	return c.meanings()
}

// zerosCountedMax is how many zeros at the end of a file a mere check counts.
const zerosCountedMax = 16 << 20

// baseKind is what the output calls a base.
const baseKind = "BASE AOF"

// checker is the state of one Check.
type checker struct {
	fs  vfs.FS
	o   CheckOptions
	out io.Writer

	// whole is true if the check follows a manifest, and so knows the base.
	whole bool
	// baseBytes is the size of the base, or 0 without one.
	baseBytes int64
	// baseMatches is true once an increment has confirmed baseBytes. After a Join, later ones name other bases.
	baseMatches bool
	// strict is true if the last replication position annotation read so far names an in-sync set, which means strict
	// mode.
	strict bool
	// twoMeanings is true if scanner.twoMeanings was for any file.
	twoMeanings bool
}

func (c *checker) say(format string, args ...any) {
	_, _ = fmt.Fprintf(c.out, format+"\n", args...) // There is nowhere to report a failed write.
}

func (c *checker) fail(format string, args ...any) error {
	c.say(format, args...)
	return ErrUnsound
}

// head returns up to the first n bytes of a file.
func (c *checker) head(name string, n int) ([]byte, error) {
	f, err := c.fs.Open(name)
	if err != nil {
		return nil, c.fail("Cannot open file %s: %s, aborting...", name, reason(err))
	}
	defer func() { _ = f.Close() }() // The file was only read.
	p := make([]byte, n)
	got, err := f.ReadAt(p, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, c.fail("Cannot read file %s: %s", name, reason(err))
	}
	return p[:got], nil
}

// isManifest reports whether head begins a manifest, judging by the first line that is not a comment.
func isManifest(head []byte) bool {
	for line := range bytes.Lines(head) {
		if line[0] != '#' {
			return bytes.HasPrefix(line, []byte("file"))
		}
	}
	return false
}

func isSnapshot(head []byte) bool {
	return bytes.HasPrefix(head, []byte("REDIS")) || rdb.IsSnapshot(head)
}

// parts checks all the files that a manifest lists.
func (c *checker) parts(name string) error {
	c.say("Start checking Multi Part AOF")
	m, err := ReadManifest(c.fs, name)
	if bad, ok := errors.AsType[*ManifestError](err); ok {
		c.say("The AOF manifest is invalid")
		if bad.Text != "" {
			c.say("Line %d: '%s'", bad.Line, bad.Text)
		}
		return c.fail("%s", bad.Reason)
	}
	if err != nil {
		return c.fail("Cannot read file %s: %s", name, reason(err))
	}
	folder := path.Dir(name)
	parts := m.Parts()
	c.whole = true
	for i, p := range parts {
		kind, file := "INCR AOF", path.Join(folder, p.Name)
		switch {
		case p.Kind == Base:
			head, err := c.head(file, len("VALKEY"))
			if err != nil {
				return err
			}
			format := "RESP"
			if isSnapshot(head) {
				format = "RDB"
			}
			kind = baseKind
			c.say("Start to check BASE AOF (%s format).", format)
		case i == 0 || parts[i-1].Kind == Base:
			c.say("Start to check INCR files.")
		}
		if err := c.one(file, p.Name, kind, i == len(parts)-1); err != nil {
			return err
		}
	}
	if err := c.meanings(); err != nil {
		return err
	}
	c.say("All AOF files and manifest are valid")
	return nil
}

// meanings fails the check of an ambiguous AOF. A repair only warns of it, as it has done what was asked.
func (c *checker) meanings() error {
	if c.twoMeanings && c.o.Ambiguous != nil && c.o.Ambiguous() && !c.o.Fix && c.o.Until == 0 {
		return ErrUnsound
	}
	return nil
}

// one checks one file, and repairs it if that is wanted.
func (c *checker) one(file, name, kind string, last bool) error {
	f, err := c.fs.Open(file)
	if err != nil {
		return c.fail("Cannot open file %s: %s, aborting...", file, reason(err))
	}
	defer func() { _ = f.Close() }() // The file was only read.
	info, err := f.Stat()
	if err != nil {
		return c.fail("Cannot stat file: %s, aborting...", name)
	}
	size := info.Size()
	if kind == baseKind {
		c.baseBytes = size
	}
	if size == 0 {
		c.say("%s %s is empty", kind, name)
		return nil
	}
	start, err := c.preamble(f, file, size)
	if err != nil {
		return err
	}
	from := start
	if !c.o.Fix { // Any zeros fail the check. Only a repair has to know whether writes lie among them.
		from = max(start, size-zerosCountedMax)
	}
	end, err := writtenEnd(f, from, size)
	if err != nil {
		return c.fail("Failed to read from AOF %s, aborting...", name)
	}
	s := newScanner(io.NewSectionReader(f, start, end-start), start, c.o.Until)
	if err := s.scan(); err != nil {
		return c.fail("Failed to read from AOF %s, aborting...", name)
	}
	c.twoMeanings = c.twoMeanings || s.twoMeanings
	read := verify(f, start, s.good)
	if err := c.checksums(read, name); err != nil {
		return err
	}
	if noted := read.notes.last; noted.ID != "" {
		c.strict = noted.InSet()
	}
	if s.cut >= 0 {
		return c.cutAt(s.cut, file, name, last)
	}
	if s.fault != "" {
		c.say("%s", s.fault)
	}
	if end == from && from > start {
		c.say("The file ends in at least %d zero bytes", size-end)
	} else if end < size {
		c.say("The file ends in %d zero bytes, which a power cut can leave in place of the last write", size-end)
	}
	bad := size - s.good
	if bad == 0 && c.o.Until > 0 {
		c.say("Truncate nothing in AOF %s to timestamp %d", name, c.o.Until)
		return nil
	}
	c.say("AOF analyzed: filename=%s, size=%d, ok_up_to=%d, ok_up_to_line=%d, diff=%d", name, size, s.good, s.line, bad)
	switch {
	case bad == 0:
		c.say("%s %s is valid", kind, name)
		return nil
	case !c.o.Fix:
		return c.fail("AOF %s is not valid. Use the --fix option to try fixing it.", name)
	case !last:
		// Matched by Valkey's tests: "Failed to truncate AOF", "because it is not the last file".
		return c.fail("Failed to truncate AOF %s because it is not the last file", name)
	}
	return c.repair(file, name, size, s.good, !onlyTorn(f, s.good, end))
}

// checksums reports a checksum mismatch, or a base of the wrong size. A repair only warns of it: the file may have been
// edited on purpose, and truncating it there would lose everything that follows.
func (c *checker) checksums(read *Reader, name string) error {
	noted := read.BaseBytes()
	c.baseMatches = c.baseMatches || noted != 0 && noted == c.baseBytes
	switch {
	case read.Mismatch() != nil:
		c.say("AOF %s is damaged or was edited: %s", name, read.Mismatch())
	case c.whole && noted != 0 && !c.baseMatches:
		c.say("The base is damaged or was edited: it has %d bytes, and AOF %s continues one of %d", c.baseBytes, name, noted)
	default:
		return nil
	}
	c.say("Prefer a replica or a backup. To keep this content, start the server and run BGREWRITEAOF.")
	if c.o.Fix || c.o.Until > 0 {
		return nil
	}
	return c.fail("AOF %s is not valid.", name)
}

// preamble checks the RDB snapshot at the start of a file, and returns the offset at which it ends, or 0 if there is
// none.
func (c *checker) preamble(f vfs.File, file string, size int64) (int64, error) {
	head, err := c.head(file, len("VALKEY"))
	if err != nil || !isSnapshot(head) {
		return 0, err
	}
	report := rdbcheck.Check(io.NewSectionReader(f, 0, size), rdbcheck.Options{Name: file, NowMs: c.o.NowMs.Ms()}, c.out)
	if !report.Sound {
		return 0, c.fail("RDB preamble of AOF file is not sane, aborting.")
	}
	c.say("RDB preamble is OK, proceeding with AOF tail...")
	return report.Bytes, nil
}

// tornBytesMax is the longest bad end that a repair examines. A longer one is assumed to hold whole writes.
const tornBytesMax = 64 << 20

// onlyTorn reports whether the damaged end of an AOF file is just what a crash leaves of one unfinished batch.
func onlyTorn(f io.ReaderAt, from, to int64) bool {
	end, err := io.ReadAll(io.NewSectionReader(f, from, min(to-from, tornBytesMax)))
	return err == nil && len(end) < tornBytesMax && !HidesWrites(end, true) &&
		// A checksum proves that a whole batch was written, even if it is damaged now.
		!bytes.Contains(end, []byte("\n"+checksumPrefix))
}

// cut truncates the last AOF file to size. In strict mode, an AOF that thereby loses whole writes is marked as damaged.
// Otherwise the replication positions recorded in it would show the server as still having every write that it
// acknowledged.
func (c *checker) cut(file string, size int64, losesWrites bool) error {
	if c.o.BeforeCut != nil {
		if err := c.o.BeforeCut(); err != nil {
			return err
		}
	}
	if err := datafile.Truncate(c.fs, file, size, datafile.Ordered); err != nil || !losesWrites || !c.strict {
		return err
	}
	c.say("Strict mode may have acknowledged the writes that were cut off, so the AOF now counts as damaged. Its server " +
		"takes a full sync from a good copy; only SENTINEL FAILOVER FORCE lets it lead.")
	return spoil(c.fs, file)
}

// repair asks for confirmation, and then truncates the file to the length good, where its valid part ends.
func (c *checker) repair(file, name string, size, good int64, losesWrites bool) error {
	c.say("This will shrink the AOF %s from %d bytes, with %d bytes, to %d bytes", name, size, size-good, good)
	_, _ = fmt.Fprint(c.out, "Continue? [y/N]: ")
	if !c.o.Confirm() {
		return c.fail("Aborting...")
	}
	if err := c.cut(file, good, losesWrites); err != nil {
		return c.fail("Failed to truncate AOF %s: %v", name, err)
	}
	c.say("Successfully truncated AOF %s", name)
	return nil
}

// cutAt truncates the file at offset, the position of its first timestamp later than CheckOptions.Until.
func (c *checker) cutAt(offset int64, file, name string, last bool) error {
	switch {
	case offset == 0:
		return c.fail("AOF %s has nothing before timestamp %d, aborting...", name, c.o.Until)
	case !last:
		// Matched by Valkey's tests: the whole text.
		c.say("Failed to truncate AOF %s to timestamp %d to offset %d because it is not the last file.", name, c.o.Until,
			offset)
		return c.fail("If you insist, delete the files that follow it in the manifest, and their lines there, and run this " +
			"again.")
	}
	if err := c.cut(file, offset, true); err != nil {
		return c.fail("Failed to truncate AOF %s to timestamp %d: %v", name, c.o.Until, err)
	}
	c.say("Successfully truncated AOF %s to timestamp %d", name, c.o.Until)
	return nil
}

package aof

import (
	"fmt"
	"slices"
	"strings"

	"valkey/frontend/resp"
	"valkey/internal/integer"
	"valkey/internal/textfile"
)

// Kind is the role of a part in the log. Its value is the letter in the manifest.
type Kind byte

// The kinds.
const (
	Base      Kind = 'b' // the data set as it was when the log was last rewritten
	Increment Kind = 'i' // the writes since the base
	History   Kind = 'h' // replaced by a newer base, to be removed
)

// Part is one file of the log.
type Part struct {
	// Name is the file's name within the log's folder.
	Name string
	Seq  int64
	Kind Kind
}

// Manifest lists the files that make up an AOF. The zero value is that of an AOF that does not exist yet.
type Manifest struct {
	Base *Part
	// History lists the replaced parts that are still to be removed, the most recently replaced first.
	History []Part
	// Increments are in the order in which they were written.
	Increments []Part

	// baseSeq and incrementSeq are the last sequence numbers assigned. They outlive their parts, so that a new part never
	// takes the name of the one that it replaces.
	baseSeq, incrementSeq int64
}

// manifestLineMax is the longest line of a manifest, including its line feed.
const manifestLineMax = 1024

// ManifestError says why a manifest cannot be parsed.
type ManifestError struct {
	// Line counts from 1. It is 0 if no single line is at fault.
	Line int
	// Text is the content of that line.
	Text   string
	Reason string
}

// Error returns a one-line description.
func (e *ManifestError) Error() string {
	if e.Line == 0 {
		return e.Reason
	}
	return fmt.Sprintf("line %d: %s: '%s'", e.Line, e.Reason, e.Text)
}

// ParseManifest parses a manifest. It rejects file names that would lead outside the log's folder.
func ParseManifest(data []byte) (Manifest, error) {
	var m Manifest
	content, err := textfile.Decode(data) // An editor may have changed the encoding in a manual repair.
	if err != nil {
		return m, &ManifestError{Reason: err.Error()}
	}
	if content == "" {
		return m, &ManifestError{Reason: "Found an empty AOF manifest"}
	}
	n := 0
	for line := range strings.Lines(content) {
		n++
		if line[0] == '#' {
			continue
		}
		text := strings.Trim(line, " \t\r\n")
		if len(line) > manifestLineMax || line[len(line)-1] != '\n' {
			return Manifest{}, &ManifestError{Line: n, Reason: "The AOF manifest file contains too long line"}
		}
		p, reason := parsePart(text)
		if reason == "" {
			reason = m.add(p)
		}
		if reason != "" {
			return Manifest{}, &ManifestError{Line: n, Text: text, Reason: reason}
		}
	}
	return m, nil
}

const badManifest = "Invalid AOF manifest file format"

// parsePart parses one manifest line of key-value pairs, and ignores unknown keys.
func parsePart(line string) (p Part, reason string) {
	words, ok := resp.SplitWords([]byte(line), nil)
	if !ok || len(words) < 6 || len(words)%2 != 0 {
		return p, badManifest
	}
	for i := 0; i < len(words); i += 2 {
		value := string(words[i+1])
		switch strings.ToLower(string(words[i])) {
		case "file":
			if strings.ContainsAny(value, `/\`) || strings.IndexByte(value, 0) >= 0 {
				return p, "File can't be a path, just a filename"
			}
			p.Name = value
		case "seq":
			p.Seq = leadingNumber(value)
		case "type":
			if value == "" {
				return p, badManifest
			}
			p.Kind = Kind(value[0])
		}
	}
	if p.Name == "" || p.Name == "." || p.Name == ".." || p.Seq <= 0 || p.Kind == 0 {
		return p, badManifest
	}
	return p, ""
}

// leadingNumber returns the number that s begins with, or 0 if there is none or it overflows.
func leadingNumber(s string) int64 {
	end := 0
	for end < len(s) && s[end] >= '0' && s[end] <= '9' {
		end++
	}
	n, ok := integer.Parse([]byte(strings.TrimLeft(s[:end], "0")))
	if !ok {
		return 0
	}
	return n
}

// add adds a part that was parsed from the manifest, or returns the reason why it is invalid there.
func (m *Manifest) add(p Part) (reason string) {
	switch p.Kind {
	case Base:
		if m.Base != nil {
			return "Found duplicate base file information"
		}
		m.Base, m.baseSeq = &p, p.Seq
	case History:
		m.History = append(m.History, p)
	case Increment:
		if p.Seq <= m.incrementSeq {
			return "Found a non-monotonic sequence number"
		}
		m.Increments = append(m.Increments, p)
		m.incrementSeq = p.Seq
	default:
		return "Unknown AOF file type"
	}
	return ""
}

// Append appends the manifest's text: base, history, increments, a line each.
func (m *Manifest) Append(b []byte) []byte {
	if m.Base != nil {
		b = m.Base.append(b)
	}
	for _, p := range m.History {
		b = p.append(b)
	}
	for _, p := range m.Increments {
		b = p.append(b)
	}
	return b
}

func (p *Part) append(b []byte) []byte {
	return fmt.Appendf(b, "file %s seq %d type %c\n", quotedName(p.Name), p.Seq, p.Kind)
}

// quotedName quotes and escapes a file name if it would otherwise not parse back unchanged.
func quotedName(name string) string {
	plain := func(c byte) bool { return c > ' ' && c < 0x7f && c != '\\' && c != '"' && c != '\'' }
	if !slices.ContainsFunc([]byte(name), func(c byte) bool { return !plain(c) }) {
		return name
	}
	escapes := map[byte]string{'\n': `\n`, '\r': `\r`, '\t': `\t`, '\a': `\a`, '\b': `\b`, '\\': `\\`, '"': `\"`}
	b := []byte{'"'}
	for i := range len(name) {
		switch c := name[i]; {
		case escapes[c] != "":
			b = append(b, escapes[c]...)
		case c == ' ' || c == '\'' || plain(c):
			b = append(b, c)
		default:
			b = fmt.Appendf(b, `\x%02x`, c)
		}
	}
	return string(append(b, '"'))
}

// Parts returns the parts to load, in order.
func (m *Manifest) Parts() []Part {
	var out []Part
	if m.Base != nil {
		out = append(out, *m.Base)
	}
	return append(out, m.Increments...)
}

// Clone returns a deep copy.
func (m *Manifest) Clone() Manifest {
	c := *m
	if m.Base != nil {
		base := *m.Base
		c.Base = &base
	}
	c.History, c.Increments = slices.Clone(m.History), slices.Clone(m.Increments)
	return c
}

// newBase adds a new base, and moves the old one to History.
func (m *Manifest) newBase(stem, format string) Part {
	if m.Base != nil {
		m.retire(*m.Base)
	}
	m.baseSeq++
	m.Base = &Part{Name: fmt.Sprintf("%s.%d.base%s", stem, m.baseSeq, format), Seq: m.baseSeq, Kind: Base}
	return *m.Base
}

// newIncrement adds a new incremental file to the manifest, and returns it.
func (m *Manifest) newIncrement(stem string) Part {
	m.incrementSeq++
	p := Part{Name: fmt.Sprintf("%s.%d.incr.aof", stem, m.incrementSeq), Seq: m.incrementSeq, Kind: Increment}
	m.Increments = append(m.Increments, p)
	return p
}

// replace moves the incremental files to History, for later removal. The parameter kept is how many of the newest ones
// stay.
func (m *Manifest) replace(kept int) {
	old := m.Increments[:max(len(m.Increments)-kept, 0)]
	for _, p := range slices.Backward(old) {
		m.retire(p)
	}
	m.Increments = slices.Clone(m.Increments[len(old):])
}

func (m *Manifest) retire(p Part) {
	p.Kind = History
	m.History = slices.Insert(m.History, 0, p)
}

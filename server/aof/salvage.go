package aof

import (
	"bytes"
	"iter"

	"valkey/internal/integer"
)

// Salvaged is a command that was found in an AOF file which may be damaged.
type Salvaged struct {
	// Argv points into the file's content. It is nil in a final item that only reports unparsable bytes at the end.
	Argv [][]byte
	// Start is the command's offset in the content.
	Start int
	// Skipped is how many bytes just before the command were neither a command nor an annotation.
	Skipped int
}

// Salvage yields every whole command in the content of an AOF file, including those after damage. It is stricter than
// Reader, so that a wrong length does not swallow the commands that follow it.
func Salvage(content []byte) iter.Seq[Salvaged] {
	return func(yield func(Salvaged) bool) {
		skipped := 0
		for at := 0; at < len(content); {
			rest := content[at:]
			if n := annotationLength(rest); n > 0 {
				at += n
				continue
			}
			argv, n := wholeCommand(rest)
			if n == 0 {
				if n = 1 + bytes.IndexByte(rest[1:], '*'); n == 0 {
					n = len(rest)
				}
				skipped += n
				at += n
				continue
			}
			if !yield(Salvaged{Argv: argv, Start: at, Skipped: skipped}) {
				return
			}
			skipped = 0
			at += n
		}
		if skipped > 0 {
			yield(Salvaged{Start: len(content), Skipped: skipped})
		}
	}
}

// annotationLength returns the length of the annotation that p begins with, or 0. A line that contains "*" or a zero
// does not count, since an annotation with a damaged line end runs into the next command.
func annotationLength(p []byte) int {
	if p[0] != '#' {
		return 0
	}
	line := p[:bytes.IndexByte(p[:min(len(p), annotationMax)], '\n')+1]
	if bytes.ContainsAny(line, "*\x00") {
		return 0
	}
	return len(line)
}

// wholeCommand returns the command that p begins with and its length, or 0.
func wholeCommand(p []byte) (argv [][]byte, n int) {
	words, rest, ok := counted(p, '*')
	if !ok || words == 0 {
		return nil, 0
	}
	for range words {
		var size int
		if size, rest, ok = counted(rest, '$'); !ok || !bytes.HasPrefix(rest[size:], crlf) {
			return nil, 0
		}
		argv, rest = append(argv, rest[:size:size]), rest[size+len(crlf):]
	}
	return argv, len(p) - len(rest)
}

var crlf = []byte("\r\n")

// counted parses a line such as "*3" or "$5". It fails if the number exceeds the bytes that follow the line.
func counted(p []byte, prefix byte) (count int, rest []byte, ok bool) {
	const lineMax = 24
	end := bytes.Index(p[:min(len(p), lineMax)], crlf)
	if end < 1 || p[0] != prefix {
		return 0, nil, false
	}
	n, ok := integer.Parse(p[1:end])
	rest = p[end+len(crlf):]
	return int(n), rest, ok && n >= 0 && n <= int64(len(rest))
}

// HidesWrites reports whether end, the bytes that startup is about to truncate from an AOF file, may hold an
// acknowledged write. torn means that the file ended in the middle of a command or transaction. A crash leaves only the
// beginning of one batch there, without a checksum. But a damaged length also looks like a torn end, and has whole
// commands after it.
func HidesWrites(end []byte, torn bool) bool {
	if bytes.Contains(end, []byte("\n"+checksumPrefix)) && bytes.IndexByte(end, '*') >= 0 {
		return true
	}
	for c := range Salvage(end) {
		if c.Argv != nil && (c.Skipped > 0 || !torn && !bytes.EqualFold(c.Argv[0], []byte("SELECT"))) {
			return true
		}
	}
	return false
}

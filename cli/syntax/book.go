// Package syntax describes the syntax of commands, for valkey-cli's hints, completion and help.
//
// It parses the reply of COMMAND DOCS, so that it matches the connected server. If no server answers, it falls back to
// an embedded copy of the docs of this repository's server. Start reading at Book.
package syntax

import (
	_ "embed" // the docs of our own server
	"slices"
	"strings"

	"valkey/frontend/resp"
)

// Command is a command, or a subcommand.
type Command struct {
	// Words is the name in upper case, such as CONFIG SET, split into words.
	Words   []string
	Summary string
	Since   string
	Group   string
	Args    []Arg
}

// Name returns the full name, such as "CONFIG SET".
func (c *Command) Name() string { return strings.Join(c.Words, " ") }

// Syntax returns the syntax of the command's arguments.
func (c *Command) Syntax() string { return syntax(c.Args, " ") }

// Book holds the syntax of all commands, sorted by name.
type Book []Command

// offline is our server's reply to COMMAND DOCS, without the leading length: alternating command names and docs, with
// only the fields that a Book uses. Its lines end in LF instead of CRLF, so that git treats the file as text.
//
//go:generate go test -count=1 -run ^TestOfflineIsCurrent$ -generate .
//go:embed offline.txt
var offline string

// Offline returns the embedded Book of our own server, for use when no server can be asked.
func Offline() Book {
	var all resp.Value
	r := resp.NewReader(strings.NewReader(strings.ReplaceAll(offline, "\n", "\r\n")))
	for {
		v, err := r.Read()
		if err != nil {
			return Read(all)
		}
		all.Elems = append(all.Elems, v)
	}
}

// Read builds a Book from a reply to COMMAND DOCS, in RESP2 or RESP3. It skips unknown fields.
func Read(docs resp.Value) Book {
	book := readCommands(nil, nil, docs)
	slices.SortFunc(book, func(a, b Command) int { return strings.Compare(a.Name(), b.Name()) })
	return book
}

func readCommands(book Book, parent []string, docs resp.Value) Book {
	for name, doc := range entries(docs) {
		_, last, isSub := strings.Cut(name, "|")
		if !isSub {
			last = name
		}
		c := Command{Words: append(slices.Clip(parent), strings.ToUpper(last))}
		var subs resp.Value
		for key, v := range entries(doc) {
			switch key {
			case "summary":
				c.Summary = v.Str
			case "since":
				c.Since = v.Str
			case "group":
				c.Group = v.Str
			case "arguments":
				c.Args = readArgs(v)
			case "subcommands":
				subs = v
			}
		}
		book = append(book, c)
		if len(parent) == 0 {
			book = readCommands(book, c.Words, subs)
		}
	}
	return book
}

// entries iterates over the names and values of a map, which is a flat array in RESP2.
func entries(v resp.Value) func(yield func(string, resp.Value) bool) {
	return func(yield func(string, resp.Value) bool) {
		for i := 0; i+1 < len(v.Elems); i += 2 {
			if !yield(v.Elems[i].Str, v.Elems[i+1]) {
				return
			}
		}
	}
}

// Find returns the command with the longest name that is a prefix of words, or nil.
func (b Book) Find(words []string) (found *Command) {
	for i := range b {
		c := &b[i]
		if c.begins(words) && (found == nil || len(c.Words) > len(found.Words)) {
			found = c
		}
	}
	return found
}

func (c *Command) begins(words []string) bool {
	return len(c.Words) <= len(words) && slices.EqualFunc(c.Words, words[:len(c.Words)], strings.EqualFold)
}

// Named returns the commands whose names begin with words or, for a word such as @list, the commands of that group.
func (b Book) Named(words []string) (found []*Command) {
	for i := range b {
		c := &b[i]
		if group, ok := strings.CutPrefix(words[0], "@"); ok && strings.EqualFold(group, c.Group) ||
			len(words) <= len(c.Words) && slices.EqualFunc(c.Words[:len(words)], words, strings.EqualFold) {
			found = append(found, c)
		}
	}
	return found
}

// helpWord begins a line that asks for help on a command or a group.
const helpWord = "help "

// Complete returns the completions of line: command names and, after "help", also group names.
func (b Book) Complete(line string) (lines []string) {
	head, word := "", line
	if len(line) >= len(helpWord) && strings.EqualFold(line[:len(helpWord)], helpWord) {
		word = strings.TrimLeft(line[len(helpWord):], " ")
		head = line[:len(line)-len(word)]
	}
	var groups []string
	for i := range b {
		if name := b[i].Name(); hasPrefixFold(name, word) {
			lines = append(lines, head+name)
		}
		if group := "@" + b[i].Group; head != "" && hasPrefixFold(group, word) {
			groups = append(groups, head+group)
		}
	}
	slices.Sort(groups)
	return append(lines, slices.Compact(groups)...)
}

func hasPrefixFold(s, prefix string) bool {
	return len(s) >= len(prefix) && strings.EqualFold(s[:len(prefix)], prefix)
}

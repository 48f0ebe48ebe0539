package manual

import (
	"fmt"
	"io"
	"strings"
)

// Version is the Valkey release with which these programs are compatible.
const Version = "9.1.2"

// Page describes a program.
type Page struct {
	Name string
	// Alias is an alternative name for the program, which a separate package installs.
	Alias string
	// Summary describes the program in a few words, without a full stop.
	Summary string
	// Usage lists the forms of the command line, without the program's name.
	Usage []string
	// About is the description, in paragraphs separated by blank lines.
	About string
	// Options appear both in the man page and in --help.
	Options []Section
	// Examples are command lines, without the program's name.
	Examples []string
	// Sections appear only in the man page.
	Sections []Section
	// Words are the completions for the first word after the options. If it is nil, shells complete file names.
	Words []string
	// Subcommands are completed like Words, and then complete their own options. A Name has one or two words.
	Subcommands []Page
	// See names the related man pages, for SEE ALSO.
	See []string
}

// Section is a heading, with the text and terms below it.
type Section struct {
	Title string
	Text  string
	Terms []Term
}

// Term is a documented item, such as an option, an environment variable or a file.
type Term struct {
	// Names lists the term's synonymous spellings.
	Names []string
	// Value is the placeholder for the term's argument, or "" if it takes none. Shells can complete <file>, <dir>, <host>,
	// and choices such as <yes|no>.
	Value string
	Text  string
}

// The layout of --help: descriptions begin in textColumn, and lines wrap at lastColumn.
const (
	textColumn = 22
	lastColumn = 92
)

// WriteHelp writes the text of --help. called is the name under which the program was invoked.
func (p *Page) WriteHelp(w io.Writer, called string) {
	before := "Usage: "
	for _, u := range p.Usage {
		fmt.Fprintf(w, "%s%s %s\n", before, called, u)
		before = "       "
	}
	for paragraph := range strings.SplitSeq(p.About, "\n\n") {
		fmt.Fprintln(w)
		wrap(w, "", 0, paragraph)
	}
	for _, s := range p.Options {
		fmt.Fprintf(w, "\n%s:\n", s.Title)
		for _, t := range s.Terms {
			wrap(w, "  "+strings.TrimRight(strings.Join(t.Names, ", ")+" "+t.Value, " "), textColumn, t.Text)
		}
	}
	if len(p.Examples) > 0 {
		fmt.Fprint(w, "\nExamples:\n")
	}
	for _, e := range p.Examples {
		fmt.Fprintf(w, "  %s %s\n", called, e)
	}
}

// wrap writes text word-wrapped and indented to column. head goes in front of the first line if it fits, and otherwise
// on a line of its own.
func wrap(w io.Writer, head string, column int, text string) {
	line := head
	if head != "" && len(head) > column-2 {
		fmt.Fprintln(w, head)
		line = ""
	}
	begun := false
	for word := range strings.FieldsSeq(text) {
		if begun && len(line)+1+len(word) > lastColumn {
			fmt.Fprintln(w, line)
			line, begun = "", false
		}
		if begun {
			line += " " + word
		} else {
			line, begun = fmt.Sprintf("%-*s%s", max(column-1, 0), line, word), true
		}
	}
	fmt.Fprintln(w, line)
}

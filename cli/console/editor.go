package console

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"valkey/cli/lineedit"
	"valkey/cli/syntax"
	"valkey/internal/textfile"
)

// newLiner returns the line editor on a capable terminal, and a plain line reader otherwise.
func (s *session) newLiner() liner {
	person := isTerminal(os.Stdin)
	term := os.Getenv("TERM")
	if !person || term == "" || term == "dumb" || !isTerminal(os.Stdout) {
		text := textfile.NewReader(os.Stdin)
		return &plainLines{text: text, in: bufio.NewReader(text), prompts: person}
	}
	s.readPreferences()
	return newEditor(s)
}

// plainLines reads lines without editing, from a pipe or from a terminal that cannot move its cursor.
type plainLines struct {
	text *textfile.Reader
	// in reads from text.
	in      *bufio.Reader
	prompts bool
}

func (p *plainLines) line(prompt string) (string, error) {
	if p.prompts {
		fmt.Fprint(os.Stdout, prompt)
	}
	line, err := p.in.ReadString('\n')
	if line != "" && errors.Is(err, io.EOF) {
		err = nil
	}
	return textfile.TrimMark(strings.TrimRight(line, "\r\n")), err
}

func (p *plainLines) buffered() bool { return p.in.Buffered() > 0 || p.text.Buffered() }

// editor lets a person edit lines, with history, hints and completion.
type editor struct {
	s       *session
	lines   lineedit.Editor
	history *history
}

func newEditor(s *session) *editor {
	e := &editor{s: s, history: openHistory(s.errs)}
	e.lines = lineedit.Editor{
		In: bufio.NewReader(os.Stdin), Out: os.Stdout, Columns: func() int { return columns(os.Stdout) },
		Hint: e.hint, Expand: func(line string) []string { return e.book().Complete(line) },
	}
	return e
}

func (e *editor) line(prompt string) (string, error) {
	restore := rawKeys()
	line, err := e.lines.ReadLine(prompt, e.history.lines)
	restore()
	if errors.Is(err, lineedit.ErrInterrupted) {
		return "", errInterrupted
	}
	e.history.add(line)
	return line, err
}

func (e *editor) buffered() bool { return e.lines.In.Buffered() > 0 }

// book returns the server's command syntax for hints and completion. It returns nil under the debugger, whose commands
// differ.
func (e *editor) book() syntax.Book {
	if e.s.debugger != nil {
		return nil
	}
	return e.s.commands()
}

// hint names the arguments that may follow.
func (e *editor) hint(line string) string {
	if e.s.noHints || line == "" {
		return ""
	}
	hint := e.book().Hint(line)
	if hint == "" || strings.HasSuffix(line, " ") {
		return hint
	}
	return " " + hint
}

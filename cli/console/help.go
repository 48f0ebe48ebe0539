package console

import (
	"fmt"

	"valkey/cli/manual"
	"valkey/cli/syntax"
	"valkey/frontend/resp"
	"valkey/internal/textfile"
)

// commands returns the syntax of the server's commands, from COMMAND DOCS, and caches it. If the server cannot be asked
// or gives no docs, it returns the built-in syntax of our server.
func (s *session) commands() syntax.Book {
	if s.book != nil {
		return s.book
	}
	if s.conn == nil || s.subscribed() || s.inMulti {
		return syntax.Offline()
	}
	docs, err := s.conn.Do("COMMAND", "DOCS")
	if err != nil {
		s.close() // The next command reconnects, or reports the failure.
	}
	if s.book = syntax.Read(docs); len(s.book) == 0 {
		s.book = syntax.Offline()
	}
	return s.book
}

// help explains the commands or @group that words name. Without words, it prints general help.
func (s *session) help(words []string) {
	if len(words) == 0 {
		fmt.Fprintf(s.out, `valkey-cli %s
To get help about Valkey commands type:
      "help @<group>" to get a list of commands in <group>
      "help <command>" for help on <command>
      "help <tab>" to get a list of possible help topics
      "quit" to exit

To set valkey-cli preferences:
      ":set hints" enable online hints
      ":set nohints" disable online hints
Set your preferences in ~/.valkeyclirc
`, manual.Version)
		return
	}
	bold := "\x1b[1m"
	grey := "\x1b[90m"
	yellow := "\x1b[33m"
	off := "\x1b[0m"
	if !s.set.style.Terminal {
		bold = ""
		grey = ""
		yellow = ""
		off = ""
	}
	for _, c := range s.commands().Named(words) {
		fmt.Fprintf(s.out, "\n  %s%s%s %s%s%s\n", bold, c.Name(), off, grey, c.Syntax(), off)
		fmt.Fprintf(s.out, "  %ssummary:%s %s\n  %ssince:%s %s\n", yellow, off, c.Summary, yellow, off, c.Since)
		if words[0][0] != '@' {
			fmt.Fprintf(s.out, "  %sgroup:%s %s\n", yellow, off, c.Group)
		}
	}
	fmt.Fprintln(s.out)
}

// readPreferences runs the lines of the user's .valkeyclirc, if there is one.
func (s *session) readPreferences() {
	text, _ := readText(dotFile(".valkeyclirc", "VALKEYCLI_RCFILE", "REDISCLI_RCFILE")) // The file is optional.
	for _, line := range textfile.Lines(text) {
		if words, ok := s.split(line); ok && len(words) > 0 && !isComment(line) {
			s.prefer(words)
		}
	}
}

// testHints implements --test_hint, which prints the hint for a line, and --test_hint_file, which checks a file of
// quoted pairs of input and expected hint. Valkey's tests use both.
func (s *session) testHints() error {
	s.connect(true)
	book := s.commands()
	if s.set.hint != "" {
		fmt.Fprintln(s.out, book.Hint(s.set.hint))
		return nil
	}
	text, err := readText(s.set.hintFile)
	if err != nil {
		return err
	}
	passed, total := 0, 0
	for _, line := range textfile.Lines(text) {
		words, ok := resp.SplitWords([]byte(line), nil)
		if !ok || len(words) < 2 || isComment(line) {
			continue
		}
		total++
		if got := book.Hint(string(words[0])); got == string(words[1]) {
			passed++
		} else {
			fmt.Fprintf(s.errs, "Test case '%s' FAILED: expected '%s', got '%s'\n", words[0], words[1], got)
		}
	}
	if passed < total {
		fmt.Fprintf(s.out, "FAILURE: %d/%d passed\n", passed, total)
		return errFailed
	}
	fmt.Fprintf(s.out, "SUCCESS: %d/%d passed\n", passed, total)
	return nil
}

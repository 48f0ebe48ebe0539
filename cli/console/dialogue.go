package console

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/cli/options"
	"valkey/cli/reply"
	"valkey/frontend/resp"
	"valkey/internal/textfile"
)

var (
	errQuit    = errors.New("quit")
	errRestart = errors.New("restart the script")
)

// slow is the duration from which a command's elapsed time is printed.
const slow = 500 * time.Millisecond

// liner supplies the input lines of a dialogue, from a terminal or a pipe.
type liner interface {
	// line prompts for the next line. The error is io.EOF at the end of the input, and errInterrupted for Ctrl-C.
	line(prompt string) (string, error)
	// buffered reports whether input has been read ahead, which polling standard input would not reveal.
	buffered() bool
}

// dialogue is the interactive loop: it reads and runs commands until the input ends or the user quits. It returns
// errRestart if the user restarts the script being debugged.
func (s *session) dialogue() error {
	s.interactive = true
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	s.interrupts = interrupts
	if s.conn == nil {
		s.connect(false) // If this fails, each command tries again.
	}
	if s.lines == nil { // A restarted debugging session reuses its line reader, to keep any type-ahead.
		s.lines = s.newLiner()
	}
	lines := s.lines
	for {
		line, err := lines.line(s.prompt())
		if err == errInterrupted && s.subscribed() && s.connect(false) { //nolint:errorlint // never wrapped
			continue
		}
		if err != nil {
			return endOfInput(err)
		}
		err = s.obey(line)
		switch {
		case err == errQuit: //nolint:errorlint // never wrapped
			return nil
		case err == errRestart: //nolint:errorlint // never wrapped
			return err
		}
		if s.subscribed() {
			if err := s.listen(lines); err != nil {
				return err
			}
		}
	}
}

func endOfInput(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, errInterrupted) {
		return nil
	}
	return err
}

// obey runs one input line. It prints any failure itself, and returns only errQuit or errRestart, which end the
// dialogue.
func (s *session) obey(line string) error {
	defer func() { s.explain(line) }()
	s.refused = false
	if isComment(line) {
		return nil
	}
	words, ok := s.split(line)
	switch {
	case !ok:
		fmt.Fprintln(s.out, "Invalid argument(s)")
		return nil
	case len(words) == 0:
		return nil
	case words[0] != "" && words[0][0] == ':':
		s.prefer(words)
		return nil
	}
	switch word := strings.ToLower(words[0]); {
	case word == "quit" || word == "exit":
		return errQuit
	case word == "restart" && s.set.script != "":
		return errRestart
	case word == "restart" && len(words) == 1:
		fmt.Fprintln(s.out, "Use 'restart' only in Lua debugging mode.")
		return nil
	case word == "connect" && len(words) == 3:
		s.target.Host, s.target.Port = words[1], options.Atoi(words[2])
		s.connect(false)
		return nil
	case word == "clear" && len(words) == 1:
		fmt.Fprint(s.out, "\x1b[H\x1b[2J")
		return nil
	}
	times, words, ok := repeated(words)
	if !ok {
		fmt.Fprintln(s.out, "Invalid valkey-cli repeat command option value.")
		return nil
	}
	start := time.Now()
	if err := s.issue(words, times); err == errQuit { //nolint:errorlint // never wrapped
		return err
	}
	if took := time.Since(start); took >= slow && s.set.style.Form == reply.Human {
		fmt.Fprintf(s.out, "(%.2fs)\n", took.Seconds())
	}
	return nil
}

// explain warns of a suspicious character in line if the server has refused the command. It always warns of a carriage
// return, because that joins commands which look like separate lines.
func (s *session) explain(line string) {
	if suspect := textfile.Suspect(line); suspect != "" && (s.refused || strings.Contains(line, "\r")) {
		fmt.Fprintln(s.errs, suspect)
	}
}

// isComment reports whether a line begins with #, as no command does.
func isComment(line string) bool { return strings.HasPrefix(strings.TrimLeft(line, " \t"), "#") }

// repeated splits an optional repeat count off the front of words. ok is false if the count is not positive or out of
// range.
func repeated(words []string) (times int, rest []string, ok bool) {
	n, err := strconv.Atoi(words[0])
	if err != nil && !errors.Is(err, strconv.ErrRange) || len(words) == 1 {
		return 1, words, true
	}
	return n, words[1:], err == nil && n > 0
}

// split splits a line into words. The debugger's command eval takes the rest of the line as a single argument.
func (s *session) split(line string) (words []string, ok bool) {
	if s.debugger != nil {
		for _, name := range []string{"e", "eval"} {
			if code, ok := strings.CutPrefix(line, name+" "); ok {
				return []string{name, code}, true
			}
		}
	}
	parts, ok := resp.SplitWords([]byte(line), nil)
	for _, p := range parts {
		words = append(words, string(p))
	}
	return words, ok
}

const listening = "Reading messages... (press Ctrl-C to quit or any key to type command)\r"

// listen prints published messages until a key is pressed or more input arrives.
func (s *session) listen(lines liner) error {
	tell := s.set.style.Form != reply.Raw && (isTerminal(os.Stdout) || os.Getenv("FAKETTY") != "")
	defer quietKeys(true)()
	for s.subscribed() && !lines.buffered() {
		if tell {
			fmt.Fprint(s.out, listening)
		}
		ended := s.messageOrKey()
		if tell {
			fmt.Fprint(s.out, "\x1b[K")
		}
		switch {
		case ended == keyPressed{}:
			return nil
		case ended != nil:
			fmt.Fprintln(s.out, "Closing current connection. Ready to reconnect to Valkey server... ")
			if !s.connect(false) {
				return errFailed
			}
			return nil
		}
		v, err := s.conn.Read()
		if err != nil {
			return s.lost(err)
		}
		s.show(v, false)
		s.countSubscriptions(v)
	}
	return nil
}

// messageOrKey waits for a message from the server, a key press or Ctrl-C. It returns nil, keyPressed or the signal,
// respectively.
func (s *session) messageOrKey() os.Signal {
	cancel := watchKeys(s.interrupts)
	ended := s.conn.Wait(s.interrupts)
	cancel()
	select {
	case late := <-s.interrupts: // A key or signal takes priority. Any message stays buffered for the next call.
		return late
	default:
		return ended
	}
}

// prefer runs valkey-cli's local commands, :set and :get.
func (s *session) prefer(words []string) {
	switch {
	case len(words) > 1 && words[0] == ":set" && slices.Contains([]string{"hints", "nohints"}, words[1]):
		s.noHints = words[1] == "nohints"
	case len(words) > 1 && words[0] == ":set":
		fmt.Fprintf(s.out, "unknown valkey-cli preference '%s'\n", words[1])
	case len(words) > 1 && words[0] == ":get" && words[1] == "pubsub":
		on := 0
		if s.subscribed() {
			on = 1
		}
		fmt.Fprintln(s.out, on)
	case len(words) > 1 && words[0] == ":get":
		fmt.Fprintf(s.out, "unknown valkey-cli get option '%s'\n", words[1])
	default:
		fmt.Fprintf(s.out, "unknown valkey-cli internal command '%s'\n", words[0])
	}
}

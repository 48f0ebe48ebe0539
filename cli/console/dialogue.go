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

// slow is how long a command may take before its time is shown.
const slow = 500 * time.Millisecond

// liner gives the lines of a dialogue: a person's, or those of a pipe.
type liner interface {
	// line asks for the next one. The error is io.EOF at the end, errInterrupted for Ctrl-C.
	line(prompt string) (string, error)
	// buffered tells that there is more than what a wait for the file would see.
	buffered() bool
}

// dialogue runs command after command. It returns when there are no more, or when the script is to be debugged again.
func (s *session) dialogue() error {
	s.interactive = true
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	s.interrupts = interrupts
	if s.conn == nil {
		s.connect(false) // again with each command, while there is none
	}
	if s.lines == nil { // a restarted debugging session keeps what was typed ahead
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

// obey runs one line. What goes wrong has been said when it returns, so the only errors are the ends of the dialogue.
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

// explain names a character that may have made a line fail. A carriage return is always named, because it joins
// commands that look like separate lines.
func (s *session) explain(line string) {
	if suspect := textfile.Suspect(line); suspect != "" && (s.refused || strings.Contains(line, "\r")) {
		fmt.Fprintln(s.errs, suspect)
	}
}

// isComment reports whether a line begins with #, as no command does.
func isComment(line string) bool { return strings.HasPrefix(strings.TrimLeft(line, " \t"), "#") }

// repeated takes a number in front of a command for how often it is to be run.
func repeated(words []string) (times int, rest []string, ok bool) {
	n, err := strconv.Atoi(words[0])
	if err != nil && !errors.Is(err, strconv.ErrRange) || len(words) == 1 {
		return 1, words, true
	}
	return n, words[1:], err == nil && n > 0
}

// split takes a line apart. The debugger's command eval has the rest of the line for its only argument.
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

// listen shows what is published until a key is pressed or another command comes.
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

// messageOrKey waits for a message; nil says that one has come. Otherwise it is keyPressed, or Ctrl-C.
func (s *session) messageOrKey() os.Signal {
	cancel := watchKeys(s.interrupts)
	ended := s.conn.Wait(s.interrupts)
	cancel()
	select {
	case late := <-s.interrupts: // a message that came first is kept for the next look
		return late
	default:
		return ended
	}
}

// prefer carries out the commands that are this program's own, which begin with a colon.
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

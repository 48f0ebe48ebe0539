package console

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/reply"
	"valkey/cli/syntax"
	"valkey/frontend/resp"
)

// session is valkey-cli's connection to a server, with the connection state that its commands have set up.
type session struct {
	// refused is set if the last command got an error reply.
	refused bool

	set *settings
	// target is the current server. Redirections and the connect command change it.
	target client.Target
	// conn is nil while disconnected.
	conn *client.Conn
	out  io.Writer
	errs io.Writer

	// patience is the timeout for each read and write. 0 means none.
	patience time.Duration

	// locate asks the sentinels for the primary's address before each connection. It is nil without --sentinel.
	locate func() (host string, port int, err error)
	// redirected makes the next connection go to target without asking the sentinels.
	redirected bool

	// db is the selected database.
	db      int
	resp3   bool
	inMulti bool
	// dbBefore is the database that was selected at MULTI. It is restored if the transaction is discarded or fails.
	dbBefore int
	// channels is the number of subscribed channels.
	channels int
	// patterns is the number of subscribed patterns.
	patterns int
	// shards is the number of subscribed shard channels.
	shards      int
	asking      bool
	interactive bool
	// lines reads the user's input in interactive mode.
	lines   liner
	noHints bool
	// interrupts receives Ctrl-C in interactive mode. Otherwise it is nil, and Ctrl-C ends the program.
	interrupts chan os.Signal
	// book caches the server's command syntax; see commands.
	book syntax.Book
	// debugger is non-nil while a script is being debugged.
	debugger *debugger
	// debugEval is set if the next EVAL will start the debugger.
	debugEval bool
}

func newSession(set *settings) *session {
	return &session{set: set, target: set.target, out: os.Stdout, errs: os.Stderr}
}

// connect reconnects, restores the login, database and protocol version, and reports success. Transactions and
// subscriptions are lost. If quiet is set, a failure to reach the server is not printed. After a refused login it
// returns false, but leaves s.conn usable.
func (s *session) connect(quiet bool) bool {
	s.close()
	if s.redirected {
		s.redirected = false
	} else if s.locate != nil {
		host, port, err := s.locate()
		if err != nil {
			s.complain(quiet, "%v\n", err)
			return false
		}
		s.target.Host, s.target.Port = host, port
	}
	conn, err := client.Dial(&s.target)
	if err != nil {
		s.complain(quiet, "Could not connect to Valkey at %s: %s\n", s.target.Address(), client.Explain(err))
		return false
	}
	conn.OnPush = s.showPush
	conn.SetPatience(s.patience)
	s.conn = conn
	if err := conn.Greet(&s.target); err != nil {
		s.complain(false, "%s\n", client.Explain(err))
		return false
	}
	s.db = s.target.DB
	return s.upgrade()
}

// upgrade switches to RESP3 if the settings ask for it, and reports whether the session can proceed.
func (s *session) upgrade() bool {
	if !s.set.resp3 {
		return true
	}
	v, err := s.conn.Do("HELLO", "3")
	if err == nil && v.IsError() {
		s.complain(false, "HELLO 3 failed: %s\n", v.Str)
		return s.set.resp3Soft
	}
	s.resp3 = err == nil
	return s.resp3
}

func (s *session) complain(quiet bool, format string, args ...any) {
	if !quiet {
		fmt.Fprintf(s.errs, format, args...)
	}
}

func (s *session) close() {
	if s.conn != nil {
		_ = s.conn.Close() // The connection is being discarded anyway.
	}
	s.conn = nil
	s.db = 0
	s.resp3 = false
	s.inMulti = false
	s.channels = 0
	s.patterns = 0
	s.shards = 0
}

// lost prints a connection error, closes the connection and returns errFailed.
func (s *session) lost(err error) error {
	fmt.Fprintf(s.errs, "Error: %s\n", client.Explain(err))
	s.close()
	return errFailed
}

func (s *session) subscribed() bool { return s.channels+s.patterns+s.shards > 0 }

// issue runs a command the given number of times, or forever for -1. It connects if necessary, and follows
// redirections.
func (s *session) issue(args []string, times int) error {
	if word := strings.ToLower(args[0]); s.debugger == nil && (word == "help" || word == "?") {
		s.help(args[1:])
		return nil
	}
	for {
		if s.conn == nil && !s.connect(false) && s.conn == nil {
			return errFailed
		}
		if s.asking {
			s.asking = false
			if _, err := s.conn.Do("ASKING"); err != nil {
				return s.lost(err)
			}
		}
		moved, err := s.send(args, times)
		if err != nil || !moved {
			return err
		}
		s.close()
	}
}

// send runs a command the given number of times on the current connection. It reports moved if the server has
// redirected the command.
func (s *session) send(args []string, times int) (moved bool, err error) {
	c := newCommand(s, args)
	for i := 0; times < 0 || i < times; i++ {
		s.conn.Queue(args...)
		if err := s.conn.Flush(); err != nil {
			return false, s.lost(err)
		}
		if moved, err := c.await(); moved || err != nil {
			return moved, err
		}
		if s.set.interval > 0 {
			time.Sleep(s.set.interval)
		}
	}
	return false, nil
}

// read returns the next reply or push. In interactive mode, Ctrl-C makes it return errInterrupted.
func (s *session) read() (resp.Value, error) {
	if s.interrupts != nil && s.conn.Wait(s.interrupts) != nil {
		return resp.Value{}, errInterrupted
	}
	return s.conn.Read()
}

// show writes a reply.
func (s *session) show(v resp.Value, verbatim bool) {
	_, _ = s.out.Write(s.set.style.Append(nil, v, verbatim)) // If the reader is gone, SIGPIPE ends the program.
}

// showPush prints an unsolicited RESP3 push message, if --show-pushes is on.
func (s *session) showPush(v resp.Value) {
	if !s.set.pushes {
		return
	}
	if s.set.style.Form != reply.Human || len(v.Elems) != 2 || v.Elems[0].Str != "invalidate" ||
		v.Elems[1].Kind != resp.KindArray {
		s.show(v, false)
		return
	}
	keys := make([]string, len(v.Elems[1].Elems))
	for i, key := range v.Elems[1].Elems {
		keys[i] = "'" + string(s.set.style.Clean(nil, key.Str)) + "'"
	}
	fmt.Fprintf(s.out, "-> invalidate: %s\n", strings.Join(keys, ", "))
}

// isRedirection reports whether a reply is a MOVED or ASK that the session was asked to follow.
func (s *session) isRedirection(v resp.Value) bool {
	return s.set.redirects && v.IsError() && (strings.HasPrefix(v.Str, "MOVED ") || strings.HasPrefix(v.Str, "ASK "))
}

// scriptCommands are the commands that run scripts, which can forge any error reply.
var scriptCommands = []string{"eval", "evalsha", "eval_ro", "evalsha_ro", "fcall", "fcall_ro"}

// serversOwn guards against a redirection forged by a script to get the password sent to any address. If the session
// has a password and args runs a script, it repeats the command with the same keys and an empty script, and returns
// that reply, which may not be a redirection. Otherwise it returns redirection unchanged.
func (s *session) serversOwn(redirection resp.Value, args []string) resp.Value {
	if !s.target.Auth || len(args) < 2 || !slices.Contains(scriptCommands, strings.ToLower(args[0])) {
		return redirection
	}
	v, _ := s.conn.Do(slices.Concat(args[:1], []string{""}, args[2:])...) // On an error, v is no redirection.
	return v
}

// redirect points s.target at the node in a MOVED or ASK error, if -c was given, and reports whether it did.
func (s *session) redirect(v resp.Value) bool {
	words := strings.Fields(v.Str)
	if !s.isRedirection(v) || len(words) != 3 {
		return false
	}
	colon := strings.LastIndexByte(words[2], ':')
	port, err := strconv.Atoi(words[2][colon+1:])
	if colon < 0 || err != nil {
		return false
	}
	if colon > 0 { // A server that does not know the host leaves it empty.
		s.target.Host = words[2][:colon]
	}
	s.target.Port, s.asking = port, words[0] == "ASK"
	s.redirected = true
	if s.interactive {
		fmt.Fprintf(s.out, "-> Redirected to slot [%s] located at %s\n", words[1], s.target.Address())
	}
	return true
}

// prompt returns the interactive prompt, which shows the server and the connection's state.
func (s *session) prompt() string {
	switch {
	case s.debugger != nil:
		return "lua debugger> "
	case s.conn == nil:
		return "not connected> "
	}
	p := s.target.Address()
	if s.target.Socket != "" {
		p = "valkey " + p
	}
	if s.db != 0 {
		p += fmt.Sprintf("[%d]", s.db)
	}
	if s.inMulti {
		p += "(TX)"
	}
	if s.subscribed() {
		p += "(subscribed mode)"
	}
	return p + "> "
}

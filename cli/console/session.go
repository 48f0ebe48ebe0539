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

// session is a connection and what the commands sent over it have made of it.
type session struct {
	refused bool // the last reply to a command was an error

	set    *settings
	target client.Target // where it is now: redirections and the command connect change it
	conn   *client.Conn  // nil while there is none
	out    io.Writer
	errs   io.Writer

	patience time.Duration // If not 0, a server may be silent only for so long.

	// locate says where the primary is, before each connection; nil unless sentinels are asked.
	locate func() (host string, port int, err error)

	db          int // selected
	resp3       bool
	inMulti     bool
	dbBefore    int // MULTI, to go back to when nothing comes of it
	channels    int // subscribed to
	patterns    int // likewise
	shards      int // sharded channels subscribed to
	asking      bool
	interactive bool
	lines       liner // of the dialogue
	noHints     bool
	interrupts  chan os.Signal // nil: Ctrl-C ends the program
	book        syntax.Book    // once it was asked for
	debugger    *debugger      // while a script is debugged
	debugEval   bool           // the next EVAL will be
}

func newSession(set *settings) *session {
	return &session{set: set, target: set.target, out: os.Stdout, errs: os.Stderr}
}

// connect makes a new connection and brings it into the state that the old one had, transactions and subscriptions
// aside. It says what went wrong unless quiet, and reports whether all went well; a server that refuses the password
// can still be talked to.
func (s *session) connect(quiet bool) bool {
	s.close()
	if s.locate != nil {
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

// upgrade asks for RESP3 if the command line did.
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
		_ = s.conn.Close() // it is given up
	}
	s.conn = nil
	s.db = 0
	s.resp3 = false
	s.inMulti = false
	s.channels = 0
	s.patterns = 0
	s.shards = 0
}

// lost says that the connection has ended, and forgets it.
func (s *session) lost(err error) error {
	fmt.Fprintf(s.errs, "Error: %s\n", client.Explain(err))
	s.close()
	return errFailed
}

func (s *session) subscribed() bool { return s.channels+s.patterns+s.shards > 0 }

// issue runs a command so many times, -1 is forever, on a new connection if there is none.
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

// send runs a command on the connection that there is. It reports whether the server has sent us elsewhere.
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

// read takes what comes next from the server. Ctrl-C ends the wait and the connection, if the session can go on.
func (s *session) read() (resp.Value, error) {
	if s.interrupts != nil && s.conn.Wait(s.interrupts) != nil {
		return resp.Value{}, errInterrupted
	}
	return s.conn.Read()
}

// show writes a reply.
func (s *session) show(v resp.Value, verbatim bool) {
	_, _ = s.out.Write(s.set.style.Append(nil, v, verbatim)) // a reader that is gone ends the program by its signal
}

// showPush writes a message that no command waits for.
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

// scriptCommands run code that can make up any error.
var scriptCommands = []string{"eval", "evalsha", "eval_ro", "evalsha_ro", "fcall", "fcall_ro"}

// serversOwn returns a redirection that is sure to come from the server, or a reply that is none. A script could
// otherwise have the password sent to any address. The server is asked again with the same keys and without the script.
func (s *session) serversOwn(redirection resp.Value, args []string) resp.Value {
	if !s.target.Auth || len(args) < 2 || !slices.Contains(scriptCommands, strings.ToLower(args[0])) {
		return redirection
	}
	v, _ := s.conn.Do(slices.Concat(args[:1], []string{""}, args[2:])...) // a failure is no redirection
	return v
}

// redirect takes MOVED and ASK errors for what they are, if it was asked to, and changes the target.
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
	if colon > 0 { // a server that does not know its host's name leaves it out
		s.target.Host = words[2][:colon]
	}
	s.target.Port, s.asking = port, words[0] == "ASK"
	if s.interactive {
		fmt.Fprintf(s.out, "-> Redirected to slot [%s] located at %s\n", words[1], s.target.Address())
	}
	return true
}

// prompt is what stands before a line of the dialogue.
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

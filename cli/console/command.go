package console

import (
	"errors"
	"fmt"
	"strings"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/frontend/resp"
)

// errInterrupted ends MONITOR and subscriptions on Ctrl-C.
var errInterrupted = errors.New("interrupted")

// command holds what the session needs to read and show the replies to one command.
type command struct {
	s *session
	// name is the command's name in lower case.
	name string
	args []string
	// text marks a reply that is human-readable text, such as INFO, and is printed verbatim.
	text bool
	// confirms is the number of confirmations to expect for a subscribe or unsubscribe command.
	confirms int
}

func newCommand(s *session, args []string) *command {
	c := &command{s: s, name: strings.ToLower(args[0]), args: args}
	c.text = !s.inMulti && isText(c.name, args)
	switch c.name {
	case "subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe", "sunsubscribe":
		c.confirms = len(args) - 1
		// Without arguments, each subscription of this kind gets a confirmation, and there is always at least one.
		if c.confirms == 0 {
			c.confirms = max(*s.subscriptions(c.name), 1)
		}
	case "script":
		if len(args) >= 3 && strings.EqualFold(args[1], "debug") {
			s.debugEval = !strings.EqualFold(args[2], "no")
		}
	case "eval":
		if s.debugEval {
			s.debugger = newDebugger(s)
		}
	}
	return c
}

// texts lists the commands, some with a subcommand, whose replies are human-readable text.
var texts = []string{
	"info", "lolwut", "debug htstats", "debug htstats-key", "debug client-eviction", "memory malloc-stats",
	"memory doctor", "cluster nodes", "cluster info", "client list", "client info", "latency graph", "latency doctor",
	"proxy info",
}

func isText(name string, args []string) bool {
	if len(args) > 1 {
		name += " " + strings.ToLower(args[1])
	}
	for _, t := range texts {
		if name == t || !strings.Contains(t, " ") && strings.HasPrefix(name, t+" ") {
			return true
		}
	}
	return false
}

// await reads and prints the command's replies. It reports moved if the server has redirected the command to another
// node.
func (c *command) await() (moved bool, err error) {
	s := c.s
	switch c.name {
	case "monitor":
		return false, c.monitor()
	case "sync", "psync":
		fmt.Fprintln(s.out, "Entering replica output mode...  (press Ctrl-C to quit)")
		return false, s.follow()
	}
	confirms := c.confirms
	for {
		v, err := s.read()
		if err != nil {
			return false, c.broken(err)
		}
		waiting := confirms > 0 || s.subscribed()
		if v.Kind == resp.KindPush && !waiting {
			s.showPush(v)
			continue
		}
		if s.isRedirection(v) && s.redirect(s.serversOwn(v, c.args)) {
			return true, nil
		}
		if !s.interactive && s.set.failOnErr && v.IsError() {
			fmt.Fprintln(s.errs, v.Str)
			return false, errFailed
		}
		if s.debugger != nil {
			return false, s.debugger.show(v)
		}
		s.show(v, c.text)
		s.refused = v.IsError()
		if waiting && s.isMessage(v) {
			s.countSubscriptions(v)
			if confirms == 0 || !strings.EqualFold(v.Elems[0].Str, c.name) {
				continue // This is a published message, not a confirmation.
			}
			confirms--
			if confirms > 0 {
				continue
			}
		} else if v.Kind == resp.KindPush {
			continue
		}
		c.learn(v)
		return false, nil
	}
}

// monitor shows commands until the connection ends or Ctrl-C is pressed.
func (c *command) monitor() error {
	for {
		v, err := c.s.read()
		if err != nil {
			return c.broken(err)
		}
		c.s.show(v, false)
		if v.IsError() {
			return nil
		}
	}
}

// broken handles a read that failed or was interrupted by Ctrl-C. After SHUTDOWN, a closed connection is success.
func (c *command) broken(err error) error {
	s := c.s
	switch {
	case errors.Is(err, errInterrupted) && (c.name == "monitor" || s.subscribed()):
		fmt.Fprintln(s.out)
		s.connect(false)
		return nil
	case errors.Is(err, errInterrupted):
		return errQuit
	case c.name == "shutdown":
		s.close()
		return nil
	}
	return s.lost(err)
}

// learn updates the session's record of the connection (database, transaction, protocol) from the reply v.
func (c *command) learn(v resp.Value) {
	s, ok := c.s, !v.IsError()
	alone := len(c.args) == 1
	switch {
	case c.name == "select" && ok && len(c.args) == 2:
		s.db = options.Atoi(c.args[1])
		s.target.DB = s.db
	case c.name == "auth" && ok && s.db != s.target.DB:
		if err := s.conn.Select(s.target.DB); err != nil {
			fmt.Fprintln(s.errs, client.Explain(err))
			return
		}
		s.db = s.target.DB
	case c.name == "multi" && ok && alone:
		s.inMulti, s.dbBefore = true, s.db
	case c.name == "exec" && s.inMulti, c.name == "discard" && alone && ok:
		s.inMulti = false
		if c.name == "discard" || !ok || v.Kind == resp.KindNull {
			s.db, s.target.DB = s.dbBefore, s.dbBefore
		}
	case c.name == "reset" && ok && alone:
		s.db = 0
		s.target.DB = 0
		s.resp3 = false
		s.inMulti = false
		s.channels = 0
		s.patterns = 0
		s.shards = 0
	case c.name == "hello" && ok:
		s.resp3 = v.Kind == resp.KindMap
	}
}

// isMessage reports whether v is a pub/sub message or confirmation, which is an array in RESP2 and a push in RESP3.
func (s *session) isMessage(v resp.Value) bool {
	kind := resp.KindArray
	if s.resp3 {
		kind = resp.KindPush
	}
	return v.Kind == kind && len(v.Elems) >= 3 &&
		(strings.HasSuffix(v.Elems[0].Str, "message") || strings.HasSuffix(v.Elems[0].Str, "subscribe"))
}

// subscriptions returns the counter that a subscribe or unsubscribe command changes: channels, patterns or shard
// channels.
func (s *session) subscriptions(command string) *int {
	switch command {
	case "psubscribe", "punsubscribe":
		return &s.patterns
	case "ssubscribe", "sunsubscribe":
		return &s.shards
	}
	return &s.channels
}

// countSubscriptions updates the subscription counters if v is a confirmation. The server reports channels and patterns
// as one sum, and shard channels separately.
func (s *session) countSubscriptions(v resp.Value) {
	if !s.isMessage(v) || !strings.HasSuffix(v.Elems[0].Str, "subscribe") {
		return
	}
	n := int(v.Elems[2].Int)
	switch count := s.subscriptions(v.Elems[0].Str); count {
	case &s.shards:
		*count = n
	case &s.patterns:
		*count = n - s.channels
	default:
		*count = n - s.patterns
	}
}

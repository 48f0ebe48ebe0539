package session

import "valkey/frontend/command"

// Enter opens a client's command: its time, and what CLIENT LIST shows of it.
func (f *Front) Enter(c *Call) {
	cl := c.Client
	c.StartNs = f.LastNs
	f.Advance(c.StartNs)
	cl.ActiveMs = f.Now()
	cl.Executing = true
	f.current = c
}

// Leave closes it: a reply, which begins at mark, is cut off if it is not wanted, and kept-back pushes follow.
func (f *Front) Leave(c *Call, mark int) {
	cl := c.Client
	if cl.Block == nil {
		Suppress(cl, mark, c.pushes)
	}
	if t := cl.Tracking; t != nil && t.Caching && cl.Multi == nil && cl.Block == nil && !ofClient(c.Cmd) {
		t.Caching = false // it was about this command, or this transaction
	}
	cl.Executing = false
	f.current = nil
	cl.FlushPushes()
}

// ofClient reports whether a command is one of CLIENT's.
func ofClient(cmd *command.Decl) bool {
	return cmd != nil && cmd.Parent != nil && cmd.Parent.Name == "client"
}

// Suppress does what CLIENT REPLY asked for: it takes back the reply that begins at mark, unless that is made of
// messages.
func Suppress(cl *Client, mark int, messages bool) {
	if cl.Reply != ReplyOn && !messages {
		cl.W.Cut(mark)
	}
	switch cl.Reply {
	case ReplySkipNext:
		cl.Reply = ReplySkip
	case ReplySkip:
		cl.Reply = ReplyOn
	case ReplyOff, ReplyOn:
	}
}

// Current is the call that is executing, nil between commands; Resume makes one that another interrupted it again.
func (f *Front) Current() *Call { return f.current }

// Resume is for commands that run others for another client; see Current.
func (f *Front) Resume(c *Call) { f.current = c }

// Fail writes an error reply and counts it.
func (f *Front) Fail(c *Call, err error) {
	c.Failed = true
	if k := c.Client.Kept; k != nil {
		k.Failed = true
	}
	text := err.Error()
	c.Reply.Error(text)
	f.Stats.CountError(text)
}

// CheckCommand refuses a call that names no command, or has the wrong number of arguments. A client that has to
// log in first is told nothing else. known is what Catalog.Find said.
func (f *Front) CheckCommand(c *Call, known bool) error {
	c.Client.LastCommand = ""
	if known {
		c.Client.LastCommand = c.Cmd.FullName
	}
	switch {
	case f.MustAuthenticate(c.Client) && (c.Cmd == nil || !c.Cmd.Flags.Has(command.NoAuth)):
		return ErrNoAuth
	case known && c.Cmd.Takes(c.Argv):
		return nil
	case known:
		return ErrArity(c.Cmd)
	case c.Cmd != nil:
		container := c.Cmd.FullName
		c.Cmd = nil // it is the container's
		return ErrSubcommand(container, c.Argv[1])
	case EqualFold(c.Argv[0], "host:") || EqualFold(c.Argv[0], "post"):
		f.Host.Log(LogWarning, "SECURITY: a client speaks HTTP. A web page may be made to send commands here "+
			"(cross-protocol scripting); the connection is closed.")
		c.Client.CloseASAP = true
	}
	return ErrUnknown(c.Argv)
}

// CheckSubscribed refuses what a RESP2 connection with subscriptions may not send: it carries messages only, as replies
// could not be told from them.
func CheckSubscribed(c *Call) error {
	if c.Client.Subs.Count() == 0 || c.Reply.Proto != 2 || allowedWhileSubscribed(c.Cmd) {
		return nil
	}
	return errSubscribed(c.Cmd)
}

func allowedWhileSubscribed(cmd *command.Decl) bool {
	switch cmd.Name {
	case "ping", "subscribe", "ssubscribe", "psubscribe", "unsubscribe", "sunsubscribe", "punsubscribe", "quit", "reset":
		return cmd.Parent == nil
	}
	return false
}

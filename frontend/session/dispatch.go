package session

import "valkey/frontend/command"

// Enter begins a client's command. It sets the command's time, and marks the client as active and executing.
func (f *Front) Enter(c *Call) {
	cl := c.Client
	c.StartNs = f.LastNs
	f.Advance(c.StartNs)
	cl.ActiveMs = f.Now()
	cl.Executing = true
	f.current = c
}

// Leave ends the command begun by Enter. It drops the reply, which starts at offset mark, if CLIENT REPLY suppresses
// it, and then appends the deferred pushes.
func (f *Front) Leave(c *Call, mark int) {
	cl := c.Client
	if cl.Block == nil {
		Suppress(cl, mark, c.pushes)
	}
	if t := cl.Tracking; t != nil && t.Caching && cl.Multi == nil && cl.Block == nil && !ofClient(c.Cmd) {
		t.Caching = false // CLIENT CACHING applies to one command or transaction.
	}
	cl.Executing = false
	f.current = nil
	cl.FlushPushes()
}

// ofClient reports whether cmd is a subcommand of CLIENT.
func ofClient(cmd *command.Decl) bool {
	return cmd != nil && cmd.Parent != nil && cmd.Parent.Name == "client"
}

// Suppress applies CLIENT REPLY after a command. If replies are off or skipped, it drops the reply that starts at
// offset mark, unless that consists of push messages.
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

// Current returns the call that is executing, or nil between commands.
func (f *Front) Current() *Call { return f.current }

// Resume makes c the current call again, after it was interrupted to run commands of another client.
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

// CheckCommand rejects a call with an unknown command or the wrong number of arguments. A client that has to log in
// first gets only NOAUTH. known is the second result of Catalog.Find.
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
		c.Cmd = nil // Cmd was only the container of the unknown subcommand.
		return ErrSubcommand(container, c.Argv[1])
	case EqualFold(c.Argv[0], "host:") || EqualFold(c.Argv[0], "post"):
		f.Host.Log(LogWarning, "SECURITY: a client speaks HTTP. A web page may be made to send commands here "+
			"(cross-protocol scripting); the connection is closed.")
		c.Client.CloseASAP = true
	}
	return ErrUnknown(c.Argv)
}

// CheckSubscribed rejects the commands that a RESP2 connection may not send while subscribed, because their replies
// could not be told from messages.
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

package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// replySpace is the resp.Space of a client or a script: it supplies the memory for long replies.
type replySpace struct {
	*Engine
	client *session.Client
}

// Terms implements resp.Space. Only a read's reply may be refused for lack of memory. Scripting commands get the zero
// Terms, as a script checks the size of its reply itself.
func (s replySpace) Terms() resp.Terms {
	if s.depth == 0 {
		return resp.Terms{}
	}
	c := &s.calls[s.depth-1]
	if c.Client != s.client || c.Cmd == nil || c.Client.Replays || c.Cmd.Group == command.GroupScripting {
		return resp.Terms{}
	}
	return resp.Terms{
		Start: c.mark, InParts: isSent(c.Client), Refusable: c.Cmd.Flags.Has(command.Readonly) || c.Cmd.FullName == "sort",
	}
}

// isSent reports whether the replies of cl go unchanged to its connection, rather than being discarded or read within
// the server.
func isSent(cl *session.Client) bool {
	return cl.Link != nil && cl.Reply == session.ReplyOn && !cl.IsReplica() && !cl.Replays
}

// Part implements resp.Space. free takes the engine lock, as a connection calls it without holding the lock.
func (s replySpace) Part(n int) (part []byte, free func()) {
	part, end := s.Memory.Take(n)
	if end == nil {
		return part, nil
	}
	return part, func() {
		s.Lock()
		defer s.Unlock()
		end()
	}
}

// HasRoom implements resp.Space.
func (s replySpace) HasRoom(n int) bool { return s.Memory.CanAllocate(n) }

package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// replySpace is the resp.Space of a client or a script.
type replySpace struct {
	*Engine
	client *session.Client
}

// Terms lets only a command that changes nothing lose its reply. A script measures its own.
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

// isSent reports whether a client's reply goes to its connection as it is written, and is not taken back.
func isSent(cl *session.Client) bool {
	return cl.Link != nil && cl.Reply == session.ReplyOn && !cl.IsReplica() && !cl.Replays
}

// Part is resp.Space's. A connection frees its parts without the engine lock.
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

// HasRoom is resp.Space's.
func (s replySpace) HasRoom(n int) bool { return s.Memory.CanAllocate(n) }

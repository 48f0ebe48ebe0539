package replica

import (
	"valkey/frontend/command"
	"valkey/server/repl/link"
)

// Users is what a replica asks of replicate-acl.
type Users interface {
	// Linked is told what the primary has offered in the handshake, when its stream begins.
	Linked(key string, shares bool)
	// Receive takes the users that the primary has sent.
	Receive(text string)
}

// beforeUsers counts the commands, and their bytes, that come before the primary's next message with its users.
func beforeUsers(cmds []link.Command) (n, size int) {
	for i := range cmds {
		if argv := cmds[i].Argv; len(argv) == 3 && command.IsToken(argv[0], "REPLCONF") && command.IsToken(argv[1], "USERS") {
			return i, size
		}
		size += cmds[i].Size
	}
	return len(cmds), size
}

// takeUsers takes such a message, which is no part of the history. pending bytes have been received behind it.
func (f *primaryLink) takeUsers(l *link.Link, message link.Command, pending int) error {
	catchesUp := false
	if err := f.locked(func() error {
		f.r.Users.Receive(string(message.Argv[2]))
		f.ahead = int64(len(f.held) + pending)
		catchesUp, f.awaitsUsers = f.awaitsUsers && f.live, false
		return nil
	}); err != nil || !catchesUp {
		return err
	}
	return f.caughtUp(l)
}

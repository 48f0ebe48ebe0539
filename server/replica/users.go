package replica

import (
	"valkey/frontend/command"
	"valkey/server/repl/link"
)

// Users receives the ACL users that the primary sends under replicate-acl.
type Users interface {
	// Linked is called when the stream begins, with the digest key that the primary has offered and whether it shares its
	// users.
	Linked(key string, shares bool)
	// Receive applies the users that the primary has sent, as the text of an ACL file.
	Receive(text string)
}

// beforeUsers returns the number and the total size of the commands that precede the first REPLCONF USERS message in
// cmds.
func beforeUsers(cmds []link.Command) (n, size int) {
	for i := range cmds {
		if argv := cmds[i].Argv; len(argv) == 3 && command.IsToken(argv[0], "REPLCONF") && command.IsToken(argv[1], "USERS") {
			return i, size
		}
		size += cmds[i].Size
	}
	return len(cmds), size
}

// takeUsers applies a REPLCONF USERS message, which does not count towards the replication offset. pending is the
// number of bytes received after it.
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

package follow

import (
	"io"

	"valkey/archive/object"
	"valkey/cli/remote"
	"valkey/protocol/archival"
)

// usersWatch notices changes of a primary's users. It asks with ACL LIST, so that the right to replicate alone shows
// nobody the hashes of passwords.
type usersWatch struct {
	// digest and micros belong to the users that were stored last.
	digest string
	micros int64
}

// check passes the users to store, if the primary's last INFO shows that they have changed.
func (w *usersWatch) check(primary *remote.Node, store func(micros int64, text []byte) error) error {
	digest := primary.Info["acl_digest"]
	if digest == w.digest {
		return nil
	}
	lines, err := primary.Repeatable("ACL", "LIST")
	if err != nil {
		return err
	}
	var text []byte
	for _, line := range lines.Elems {
		text = append(append(text, line.Str...), '\n')
	}
	if err := store(w.nextMicros(primary.Info.Int("server_time_usec")), text); err != nil {
		return err
	}
	w.digest = digest
	return nil
}

// nextMicros returns the time for the next users, which is later than that of the last whatever the clock shows.
func (w *usersWatch) nextMicros(now int64) int64 {
	w.micros = max(w.micros+1, now)
	return w.micros
}

func (c *chain) storeUsers(micros int64, text []byte) error {
	content, err := object.Pack(text, c.Recipients)
	if err != nil {
		return err
	}
	name, sum := object.Users{Micros: micros, Writer: c.id}.Name(c.name), object.NewChecksum()
	_, _ = io.Copy(sum, content) // Both are in memory.
	c.sums.add(name, sum.Sum32())
	c.outbox.add(upload{name: name, content: content, done: func(isStored bool) {
		if isStored {
			c.progress.usersMicros.Store(micros)
		}
		if c.health.verdict().Fault == archival.NoUsers {
			c.progress.wantsAudit.Store(true)
		}
	}})
	return nil
}

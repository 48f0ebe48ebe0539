package search

import (
	"fmt"
	"slices"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// A change is made here, and answered only when the other shards have it. If the primary is replaced in between, a kept
// session sends the command again, as it does any blocked one. So the primary tells its replicas of each change that
// such a session has made and that is not answered yet. The repeated command then only finishes the sending.

// unanswered is a change of a kept session that is on its way to the other shards.
type unanswered struct {
	by session.Identity
	// command is the checksum of its arguments.
	command string
	// name is that of its notice, and reply the encoded reply.
	name, reply string
}

const (
	// unansweredMax bounds module.unanswered, in which the changes of clients that have left stay.
	unansweredMax = 1024

	// Like a stamp, these notes travel as the drop of an index that does not exist, which any release can replay.
	begunFormat    = "\x00begun %d %d %s %q %q"
	answeredFormat = "\x00answered %d %d"
)

// noteBegun is due when a command has made the change n here, and begins to wait for the other shards.
func (ch *change) noteBegun(n notice) {
	if cl := ch.c.Client; cl.Kept != nil && n.changed {
		var reply resp.Writer
		n.reply(&reply)
		by := cl.Identity()
		ch.m.record(ch.c, fmt.Sprintf(begunFormat, by.Process, by.ID, commandChecksum(ch.c), n.name, reply.Buf))
	}
}

// noteAnswered is due when the wait of the session by is over.
func (m *module) noteAnswered(c *engine.Call, by session.Identity) {
	if slices.ContainsFunc(m.unanswered, func(u unanswered) bool { return u.by == by }) {
		m.record(c, fmt.Sprintf(answeredFormat, by.Process, by.ID))
	}
}

func (m *module) record(c *engine.Call, note string) {
	m.applyNote(note)
	recordChange(c, shardCommand, "DROP", note)
}

// applyNote ignores any text that is no note.
func (m *module) applyNote(note string) {
	var u unanswered
	_, errBegun := fmt.Sscanf(note, begunFormat, &u.by.Process, &u.by.ID, &u.command, &u.name, &u.reply)
	if errBegun != nil {
		if _, err := fmt.Sscanf(note, answeredFormat, &u.by.Process, &u.by.ID); err != nil {
			return
		}
	}
	m.unanswered = slices.DeleteFunc(m.unanswered, func(former unanswered) bool { return former.by == u.by })
	if errBegun == nil {
		m.unanswered = append(m.unanswered[max(len(m.unanswered)+1-unansweredMax, 0):], u)
	}
}

// resume returns the notice of the change that this command has made before its session came here, if it has.
func (ch *change) resume() (n notice, ok bool) {
	kept := ch.c.Client.Kept
	if kept == nil || inline(ch.c) {
		return n, false
	}
	i := slices.IndexFunc(ch.m.unanswered, func(u unanswered) bool {
		return u.by == kept.Former && u.command == commandChecksum(ch.c)
	})
	if i < 0 {
		return n, false
	}
	u := ch.m.unanswered[i]
	return notice{name: u.name, changed: true, reply: func(w *resp.Writer) { w.Buf = append(w.Buf, u.reply...) }}, true
}

func commandChecksum(c *engine.Call) string { return checksum(resp.AppendCommand(nil, c.Argv...)) }

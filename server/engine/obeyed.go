package engine

import (
	"bytes"
	"fmt"
	"unicode"

	"valkey/frontend/command"
	"valkey/frontend/session"
)

// A client that is Obeyed brings what was accepted elsewhere: the primary's stream, or the append-only file. To refuse
// one of its commands, or to close its connection for its size, would make this server differ in silence. So no limit
// and no refusal that is meant for clients applies to it. This is the list of the places that see to that:
//
//   - admitObeyed stands in for admit, and so for every gate, and Replay for both;
//   - session.Front.OutputLimit is zero for it, Exec keeps none of its replies, and DrawCount makes no long one;
//   - session.Front.AccountMemory does not count it for maxmemory-clients, nor the cron for timeout;
//   - queue lets a transaction be longer than client-query-buffer-limit, Conns.Limit has no parser for it;
//   - Call.StringMax lets a value be longer than proto-max-bulk-len.
//
// Only a lack of memory closes it: see Call.Starved. TestObeyedIsNeverRefused tries each of them.
//
// The source of a slot import is obeyed too, but has a gate of its own: admitImported.

// admitObeyed is the gate before a command of a client that is obeyed: what nobody could run, or what no primary
// sends, is refused; a pause holds the rest back for a while, and nothing else does.
func (e *Engine) admitObeyed(c *Call, known bool) bool {
	if c.Client.SlotLink == session.SlotImport {
		return e.admitImported(c, known)
	}
	if err := e.CheckCommand(&c.Call, known); err != nil {
		return !c.Client.CloseASAP && e.reject(c, err)
	}
	if err := e.refuseControl(c); err != nil {
		return e.reject(c, err)
	}
	if e.Config.ClusterSlotStatsEnabled && e.Clustered() && c.Client.Link != nil {
		_, _ = e.router.locate(c) // a command in several slots counts for none
	}
	c.readScript()
	flags := uint64(c.flags)
	if c.Client.Multi != nil && isTop(c.Cmd, "exec") {
		flags |= c.Client.Multi.Flags
	}
	if e.gates&GateDisk != 0 && c.Client.Link != nil && command.Flag(flags).Has(command.Write) {
		e.obeyedInVain()
	}
	if e.Config.Maxmemory > 0 && !e.Busy() {
		e.makeRoom()
	}
	if e.Busy() || e.pause.actions != 0 && e.pausedFor(flags) {
		e.postpone(c)
		return false
	}
	return true
}

// refuseControl refuses what changes the server, or its connections, in place of the data: a primary sends no such
// command, so whoever does is none, or has been made to.
func (e *Engine) refuseControl(c *Call) error {
	if c.Client.Link == nil { // the server's own file
		return nil
	}
	data := c.Cmd.Flags&(command.Write|command.Readonly|command.MayReplicate) != 0 || c.Cmd.Group == command.GroupScripting
	switch {
	case data && !c.Cmd.Flags.Has(command.Admin) && !isTop(c.Cmd, "migrate"):
		return nil
	case isTop(c.Cmd, "multi"), isTop(c.Cmd, "exec"), isTop(c.Cmd, "discard"), isTop(c.Cmd, "select"),
		isTop(c.Cmd, "ping"), isTop(c.Cmd, "replconf") && asksForAck(c), e.Clustered() && sentByPrimaries(c.Cmd):
		return nil
	}
	e.Host.Log(session.LogWarning, fmt.Sprintf("The primary's stream contains '%s', which no primary sends: it is "+
		"refused. Check what is at the primary's address", c.Cmd.FullName))
	return errControl
}

// noteMissed records that a command of the primary's stream failed, so that the replica is no longer reported as sound.
// On a writable replica a known command may fail because of what its own clients wrote, which is not held against it.
func (e *Engine) noteMissed(c *Call, reply string) {
	known, refused := c.Cmd != nil, reply == errControl.Error()
	if c.Client.Link == nil || refused || known && !e.Config.ReplicaReadOnly {
		return
	}
	e.History.Miss(string(bytes.Map(nameLetter, c.Argv[0][:min(len(c.Argv[0]), missedNameMax)])))
	if e.History.Missed().Commands == 1 {
		e.Host.Log(session.LogWarning, "This replica could not run a command of its primary, so their data may differ. "+
			"It reports master_link_status:down and slave_priority:0 until its next full synchronization. Remove the "+
			"cause on the primary, then send REPLICAOF NO ONE and REPLICAOF again")
	}
}

// missedNameMax is how many bytes of a command's name INFO shows.
const missedNameMax = 64

// nameLetter keeps what a field of INFO can hold.
func nameLetter(r rune) rune {
	if r <= ' ' || r > '~' {
		return '?'
	}
	return unicode.ToLower(r)
}

// asksForAck: the only word of REPLCONF that a primary sends.
func asksForAck(c *Call) bool { return len(c.Argv) == 3 && c.Is(1, "getack") }

// isTop reports whether a command is the one of a name, and no subcommand.
func isTop(cmd *command.Decl, name string) bool { return cmd.Parent == nil && cmd.Name == name }

// StringMax is how long a string may become: proto-max-bulk-len for clients, and what the machine can hold for those
// that are obeyed.
func (c *Call) StringMax() int {
	if c.Client.Obeyed {
		return c.stringMax
	}
	return int(c.Config.ProtoMaxBulkLen)
}

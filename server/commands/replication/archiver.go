package replication

import (
	"fmt"
	"strings"

	"valkey/frontend/session"
	"valkey/protocol/archival"
	"valkey/server/engine"
	"valkey/server/repl"
)

// Archives is the part of the server that serves valkey-archive.
type Archives interface {
	// ForgetArchives makes the fleet forget the archives that have no archiver, and returns their number.
	ForgetArchives() (int, error)
	// ExpectArchives sets which archives a primary reports beside those that have reached it.
	ExpectArchives(places archival.Places)
}

// introduceArchiver handles REPLCONF ARCHIVER <place>,<id>. It is no capability, since a server that ignored it would
// send uncommitted writes. The answer names the earlier histories, by which the archiver finds the fleet's chains.
func introduceArchiver(c *engine.Call, r *session.Replica, value []byte) (answer string, err error) {
	who := session.Archiver{Verdict: archival.NoVerdict()}
	if _, err := fmt.Sscanf(string(value), "%x,%x", &who.Place, &who.ID); err != nil || c.Client.IsReplica() {
		return "", engine.ErrSyntax
	}
	r.Archiver = &who
	return strings.TrimSpace("OK " + repl.FormatSpans(c.Server.History.Earlier())), nil
}

// expectArchives handles an archival.Order.
func expectArchives(c *engine.Call, places archival.Places) error {
	archives := engine.Feature[Archives](c.Server)
	if archives == nil {
		return engine.ErrSyntax
	}
	if c.Server.Topology.Replication().Primary == nil {
		archives.ExpectArchives(places)
	}
	c.Reply.OK()
	return nil
}

// forgetArchives handles REPLCONF ARCHIVES FORGET.
func forgetArchives(c *engine.Call) error {
	archives := engine.Feature[Archives](c.Server)
	if archives == nil || !c.MayBlock() {
		return engine.ErrSyntax
	}
	n, err := archives.ForgetArchives()
	if err == nil {
		c.Reply.Int(int64(n))
	}
	return err
}

// noteStamp handles the argument of the primary's REPLCONF GETACK, if that is a stamp.
func noteStamp(h *repl.History, text []byte) {
	if s, ok := repl.ParseStamp(text); ok {
		h.NoteStamp(s, h.Replaying())
	}
}

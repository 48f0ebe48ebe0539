package peers

import (
	"slices"
	"testing"
	"time"

	"valkey/quorum/core/wire"
)

// TestReplyTakesTheRelayThatBroughtTheMessage checks that once member b has relayed a message from c, replies to c go
// through b for a while. They must, since b's announcement that it hears c may have been lost.
func TestReplyTakesTheRelayThatBroughtTheMessage(t *testing.T) {
	table := tableOfA()
	tr := &Transport{Table: table}
	announce := func(_ string, m wire.Message) { table.Announced(m.Announcement) }
	sendsVia := func() bool {
		tr.Outbox = nil
		tr.Send("c", wire.Message{Notice: &wire.Notice{}})
		return slices.ContainsFunc(tr.Outbox, func(s Send) bool { return s.To == "b" && s.Message.Relay != nil })
	}
	ofC := wire.Message{Announcement: &wire.Announcement{ID: "c", Addr: "c", Group: 5, Raft: idB + 1}}
	table.Announced(ofC.Announcement)
	tr.Receive("b", wire.Message{Announcement: &wire.Announcement{ID: "b", Addr: "b", Group: 5, Raft: idB}}, announce)
	table.Observe(table.Now+time.Millisecond, table.Self)
	if sendsVia() {
		t.Error("b is a relay, although nothing shows that it hears c")
	}
	tr.Receive("b", wire.Message{Relay: &wire.Relay{From: "c", To: "a", Message: ofC}}, announce)
	if !sendsVia() {
		t.Error("the reply does not go through b")
	}
	table.Observe(table.Now+relayAfter, table.Self)
	if sendsVia() {
		t.Error("b stays a relay after it has stopped passing messages on")
	}
}

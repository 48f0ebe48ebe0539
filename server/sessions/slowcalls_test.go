package sessions_test

import (
	"strings"
	"testing"
	"time"

	"valkey/protocol/keep"
	"valkey/server/engine"
)

// deposeWith returns the successor of a primary that requests keep busy. Their session never arrives there.
func (n *node) deposeWith(requests string, onward bool) *node {
	k, next := n.connect(), n.replica()
	k.send(requests)
	n.await("a command yields", n.Engine.Busy)
	_, call := n.Engine.Activities()[0].Look()
	return next.promote(keep.SlowRequest{Call: keep.SlowCall{Fingerprint: engine.FingerprintOf(call), Onward: onward}})
}

func TestRepeatedSlowCallIsRefusedForAWhile(t *testing.T) {
	n := newNode(t).serve().deposeWith(endless, false)
	says(t, ask(n.dial(), endless+"\r\n"), "-TOOSLOW")
	k := n.connect()
	n.pass(9 * time.Second)
	k.send(endless + "; SLOW 0 begun ended").gets("-TOOSLOW :0")
	n.pass(2 * time.Second)
	k.send(endless)
	n.await("the call runs again", n.Engine.Busy)
}

func TestRepeatedSlowTransactionIsRefused(t *testing.T) {
	const transaction = "MULTI; INCR n; " + endless + "; EXEC"
	k := newNode(t).serve().deposeWith(transaction, false).connect()
	k.send(transaction).gets("+OK +QUEUED +QUEUED -EXECABORT")
	k.send("MULTI; INCR n; EXEC").gets("+OK +QUEUED *1 :1")
}

func TestCallOfASlowPipelineRunsAlone(t *testing.T) {
	n := newNode(t).serve().deposeWith(endless, true)
	n.connect().send(endless)
	n.await("the call runs", n.Engine.Busy)
}

func TestSlowCallsDoNotTakeTurns(t *testing.T) {
	const remembered = 8
	n := newNode(t).serve()
	for i := range remembered + 1 {
		n = n.deposeWith(endless+strings.Repeat("x", i), false)
	}
	k := n.connect()
	k.send(endless + "x").gets("-TOOSLOW")
	k.send(endless)
	n.await("the oldest call runs again", n.Engine.Busy)
}

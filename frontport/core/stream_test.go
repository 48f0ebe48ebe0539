package core

import (
	"strings"
	"testing"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

func TestCreditOfAnIdleSessionWaits(t *testing.T) {
	idle := progressFrame(keep.LoggedIn | keep.Idle)
	for name, event := range map[string]func(*rig){
		"a request":        func(r *rig) { r.request("PING") },
		"part of a push":   func(r *rig) { r.answer(frame(keep.KindData, "x")) },
		"a shrunk reserve": func(r *rig) { r.answer(frame(keep.KindData, strings.Repeat("x", idleCreditMin)) + idle) },
	} {
		r := liveRig(t, idle)
		account := &r.link.streams[r.link.lastID].account
		before := account.Allowed()
		event(r)
		if before > mux.InitialWindow || account.Allowed() != r.link.window {
			t.Errorf("the server may send %d bytes before %s, and %d after it", before, name, account.Allowed())
		}
	}
}

// Package sets holds the commands on sets; package store/sets is what they work on.
//
// Each file is a command or a tight group: its declaration, then its handler. Start reading at add.go; combine.go has
// what intersections, unions and differences share.
package sets

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/store/packed"
	"valkey/store/sets"
)

// Commands is the family.
var Commands = []engine.Command{
	SAdd, SCard, SDiff, SDiffStore, SInter, SInterCard, SInterStore, SIsMember, SMembers, SMIsMember, SMove, SPop,
	SRandMember, SRem, SScan, SUnion, SUnionStore,
}

// kind is the kind of what these commands make.
var kind sets.Kind

// reply writes a member.
func reply(w *resp.Writer, m packed.Element) {
	if m.IsNum {
		w.BulkInt(m.Num)
	} else {
		w.Bulk(m.Text)
	}
}

// replyAll writes all members of a set.
func replyAll(w *resp.Writer, s sets.Set) {
	w.Set(s.Len())
	for m := range s.Each {
		reply(w, m)
	}
}

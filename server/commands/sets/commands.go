// Package sets holds the commands on sets. The data structure is in package store/sets.
//
// Each file holds one command or a few related ones: the declaration, then the handler. Start reading at add.go;
// combine.go has the code that intersections, unions and differences share.
package sets

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/store/packed"
	"valkey/store/sets"
)

// Commands lists the commands of this package.
var Commands = []engine.Command{
	SAdd, SCard, SDiff, SDiffStore, SInter, SInterCard, SInterStore, SIsMember, SMembers, SMIsMember, SMove, SPop,
	SRandMember, SRem, SScan, SUnion, SUnionStore,
}

// kind is the store.Kind of sets, for creating and editing them.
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

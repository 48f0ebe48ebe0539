package core

import (
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// Owner is the member that a disk belongs to, as of the disk's last snapshot.
type Owner struct {
	Peer
	Members int // of its group, itself included
}

// OwnerOf finds the owner in a disk's state; ok is false unless that holds a group's state.
func OwnerOf(disk wire.State) (o Owner, ok bool) {
	if disk.Snapshot == nil {
		return o, false
	}
	r, _, err := roster.Decode(disk.Snapshot)
	if err != nil || r.Member(disk.Meta.Raft) == nil {
		return o, false
	}
	return Owner{Peer{ID: disk.Meta.MyID, Addr: r.Member(disk.Meta.Raft).Addr}, len(r.Members)}, true
}

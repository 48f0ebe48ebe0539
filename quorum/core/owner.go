package core

import (
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// Owner is the member that a disk belongs to, as of the disk's last snapshot.
type Owner struct {
	Peer
	// Members is the size of the owner's group, including the owner.
	Members int
}

// OwnerOf returns the owner of a disk. ok is false unless the disk has a snapshot that lists the owner as a member.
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

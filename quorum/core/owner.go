package core

import (
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// Owner is the member that a disk belongs to, as of the disk's last snapshot.
type Owner struct {
	Peer
	// Members is the size of the owner's group, including the owner.
	Members int

	// LastAddr is the owner's address after the disk's later entries.
	LastAddr string
	// Machine is the machine's state in the snapshot.
	Machine []byte
	// Entries are the machine's later entries. The last ones may never have been agreed.
	Entries []Entry
}

// OwnerOf returns the owner of a disk. ok is false unless the disk has a snapshot that lists the owner as a member.
func OwnerOf(disk wire.State) (o Owner, ok bool) {
	if disk.Snapshot == nil {
		return o, false
	}
	r, machine, err := roster.Decode(disk.Snapshot)
	if err != nil || r.Member(disk.Meta.Raft) == nil {
		return o, false
	}
	self := r.Member(disk.Meta.Raft)
	o = Owner{Peer: Peer{ID: disk.Meta.MyID, Addr: self.Addr}, Members: len(r.Members), Machine: machine}
	for _, e := range disk.Entries {
		if e.GetType() != pb.EntryNormal {
			r.Preview(e)
			continue
		}
		p, err := roster.DecodeEntry(e.GetData())
		if by := r.Member(p.Raft); err == nil && by != nil && p.Kind == roster.KindData {
			o.Entries = append(o.Entries, Entry{Index: e.GetIndex(), At: time.Unix(0, int64(p.At)), By: by.ID, Data: p.Data})
		}
	}
	o.LastAddr = self.Addr
	return o, true
}

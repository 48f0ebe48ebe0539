package sim

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/syncset"
	"valkey/server/aof"
	strict "valkey/server/strict/core"
)

// What goes wrong inside a strict fleet's servers and on their links.

// tearFiles is a power cut in the middle of a write to the append-only files, which was not synced yet.
func (f *Fleet) tearFiles(t target) {
	synced := resp.AppendCommand(nil, "SET", "key", "synced")
	unsynced := resp.AppendCommand(nil, "SET", "key", "unsynced")
	for _, s := range f.Servers {
		if !s.up || !s.logs || f.Chance(4) {
			continue
		}
		written := f.Rand.IntN(len(unsynced))
		s.logEnd = append(bytes.Clone(synced), unsynced[:written]...)
		if !f.Chance(3) { // the file has its new length, and lacks the data
			s.logEnd = append(s.logEnd, make([]byte, len(unsynced)-written)...)
		}
		f.killServer(s, f.Between(0, t.away/4), withAll)
	}
}

// loadsLog has the server's own reader judge the end of the append-only file. A torn end is cut off; with any other
// error the server does not start.
func (s *server) loadsLog() bool {
	in, err := aof.NewPartReader(bytes.NewReader(s.logEnd), 0, int64(len(s.logEnd)))
	var b aof.Batch
	for err == nil {
		err = in.Next(&b)
	}
	if !errors.Is(err, io.EOF) && !errors.Is(err, aof.ErrTruncated) {
		s.check.fail(writesResume, "%s does not start after a power cut: %v", s.addr(), err)
		return false
	}
	return true
}

// failCommand has a command of the stream fail on one replica, or on all.
func (f *Fleet) failCommand(t target) {
	all := f.Chance(2)
	for _, s := range f.Servers {
		if (all || s == t.s) && s.up && !s.frozen && s.linkUp && !s.lent {
			f.Logf("a command fails on %s", s.addr())
			s.void()
		}
	}
}

// void leaves a replica without a position and with new ids. What it still has counts as lost.
func (s *server) void() {
	s.dropReplicas()
	s.history.Renew()
	s.data, s.changes = data{origin: hex(s.w)}, s.changes+1
	s.strict.void, s.changedAt, s.sizes = true, s.w.Now, [2]uint64{}
	s.strict.rules.Rename(strict.Identity{Run: hex(s.w), Data: hex(s.w)})
	s.check.promises.restarted(s, false)
	s.sync()
}

// The bandwidth of a slow link: the time for one command of the stream, and for a full copy.
const (
	slowCommand = 40 * time.Millisecond
	slowCopy    = 10 * time.Second
)

// slowLink limits the bandwidth between a server and any primary.
func (f *Fleet) slowLink(t target) {
	f.Logf("the link of %s is slow", t.s.addr())
	t.s.slowTill = f.Now + t.away
}

func (s *server) slow() bool { return s.w.Now < s.slowTill }

// favourSlowReplica gives the best priority to a replica on a slow link, and waits until it is behind the others. A
// full copy takes long for every server.
func (f *Fleet) favourSlowReplica(slow, primary *server) {
	f.Logf("the link of %s is slow, and it has the best priority", slow.addr())
	for _, s := range f.Servers {
		s.priority, s.changedAt, s.large = 100, f.Now, true
	}
	slow.priority, slow.slowTill = 1, f.Now+time.Hour
	f.Run(3 * syncset.Lease)
	f.Until(syncset.Lease, func() bool {
		return slices.ContainsFunc(f.Servers, func(s *server) bool { return s != primary && !slow.last.has(s.last) })
	})
}

package primary

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"

	"valkey/frontend/session"
	"valkey/server/persist"
	"valkey/server/primary/core"
	"valkey/server/repl"
	"valkey/server/snapshot"
	"valkey/store/rdb"
)

// transfer is the snapshot of a diskless full sync, which goes straight to the replicas' sockets. It implements
// snapshot.Target.
type transfer struct {
	*repl.Transfer
	// job is nil for a snapshot without keys; see writeHead.
	job *snapshot.Job
	// mark is the random EOF mark that ends the snapshot.
	mark string
}

func (t *transfer) Open() error      { return nil }
func (t *transfer) Cancel(why error) { t.Abort(why) }

// Finish appends the EOF mark and completes the transfer, unless err says that the snapshot has failed.
func (t *transfer) Finish(err error) error {
	if err == nil {
		_, err = io.WriteString(t, t.mark)
	}
	if err == nil {
		t.Transfer.Finish()
	}
	return err
}

// markBytes is the length of the EOF mark, which ends a snapshot whose size is not known in advance.
const markBytes = 40

// errReplicasGone ends a snapshot that no replica waits for any more.
var errReplicasGone = errors.New("no replica waits for the snapshot")

// start begins the snapshot for a group of replicas, and tells the core whether it has begun.
func (p *Primary) start(s core.Start) {
	s.Copy.Offset = p.history.Offset()
	var err error
	if s.Copy.ByFile {
		err = p.Storage.Saver.SaveFor(s.Copy.Codec, func(err error) { p.made(s.Copy, err) })
	} else if err = p.startTransfer(s); err != nil {
		p.Log.Warn().Err(err).Msg("Can't save in background")
	}
	if err != nil {
		p.step(core.Refused{Start: s})
		return
	}
	p.step(core.Begun{Start: s})
}

// made is called when the snapshot c has failed or has been written completely. Part of it may still be unsent.
func (p *Primary) made(c *core.Copy, err error) {
	if err != nil && !c.ByFile {
		// Matched by Valkey's tests: the whole text.
		p.Log.Warn().Err(err).Msg("Background RDB transfer error")
	}
	delete(p.copies, c)
	p.step(core.Made{Copy: c, Failed: err != nil})
}

// startTransfer starts a diskless snapshot, which goes straight to the replicas' sockets.
func (p *Primary) startTransfer(s core.Start) (err error) {
	var random [markBytes / 2]byte
	rand.Read(random[:]) // never fails
	t := &transfer{Transfer: repl.NewTransfer(p.Wake), mark: hex.EncodeToString(random[:])}
	for _, member := range s.Group { // Readers must be added before anything is written.
		f := shellOf(member)
		f.transfer, f.piece = t, t.Read(f.conn.Pull)
	}
	o := p.Storage.Scheduler.Jobs.Options(t, s.Copy.Version, false)
	o.CompressWith(s.Copy.Codec)
	if s.Copy.NoFunctions {
		o.Functions = nil
	}
	done := func(r snapshot.Result) { p.made(s.Copy, r.Err) }
	if s.Copy.NoData {
		// No one waits for this goroutine. It ends once the replicas have taken the snapshot, or are gone.
		go p.writeHead(s.Copy, t, o)
	} else if t.job, err = p.Storage.Scheduler.Jobs.Start(persist.Sync, o, done); err != nil {
		for _, member := range s.Group {
			shellOf(member).endCopy()
		}
		return err
	}
	p.copies[s.Copy] = t
	return nil
}

// writeHead writes a snapshot that has only AUX fields and functions. Without keys, it needs no snapshot job.
func (p *Primary) writeHead(c *core.Copy, t *transfer, o snapshot.Options) {
	d := new(rdb.Draft)
	for _, a := range o.Aux {
		d.Aux(a.Name, a.Value)
	}
	for _, f := range o.Functions {
		d.Function(f)
	}
	w := rdb.NewSealer(t, rdb.SealOptions{Version: o.Version, Compress: o.Compress, Codec: o.Codec, Checksum: o.Checksum})
	err := w.Begin()
	if err == nil {
		err = w.Seal(d)
	}
	if err == nil {
		err = w.End()
	}
	err = t.Finish(err)
	p.Storage.Appender.Locked(func() { p.made(c, err) })
}

// await tells a replica that its full sync has begun, and retains the stream for it from the snapshot's offset on.
func (p *Primary) await(f *follower, c *core.Copy) {
	switch {
	case f.RDBChannel:
		p.reserve(f, c.Offset)
	case !f.RDBOnly:
		f.reader = p.history.Read(c.Offset)
		p.history.ForceSelect()
	}
	if !f.OldSync {
		f.outlet.Say(fmt.Sprintf("+FULLRESYNC %s %d\r\n", p.history.ID(), c.Offset))
	}
	if f.piece != nil {
		f.outlet.Say("$EOF:" + f.transfer.mark + "\r\n")
		f.outlet.Switch(f.piece)
	}
	f.conn.Pull()
}

// abort cancels the snapshot c.
func (p *Primary) abort(c *core.Copy) {
	if c.ByFile {
		p.Storage.Scheduler.Jobs.Abort(persist.ErrUnwanted, persist.Save)
		return
	}
	t := p.copies[c]
	t.Abort(errReplicasGone)
	if t.job != nil {
		t.job.Abort(errReplicasGone)
	}
}

// sendFile starts sending the RDB file to a replica, for a disk-based full sync.
func (p *Primary) sendFile(f *follower) {
	file, err := p.FS.Open(p.Storage.DataFile())
	var size int64
	if err == nil {
		info, serr := file.Stat()
		if serr != nil {
			err = errors.Join(serr, file.Close())
		} else {
			size = info.Size()
		}
	}
	if err != nil {
		p.Log.Warn().Err(err).Msg("Full sync failed: cannot open the saved snapshot")
		p.Engine.Front.Kill(f.client)
		return
	}
	f.file = newFileFeed(file, size, p.Wake)
	f.outlet.Say(fmt.Sprintf("$%d\r\n", size))
	f.outlet.Switch(f.file)
	f.conn.Pull()
}

// lookAfterCopies advances each replica whose snapshot has been sent, and disconnects those whose full sync has failed.
func (p *Primary) lookAfterCopies() {
	for _, cl := range slices.Backward(p.Engine.Repl.Replicas()) {
		p.lookAfterCopy(followerOf(cl))
	}
}

func (p *Primary) lookAfterCopy(f *follower) {
	switch {
	case f.Refused():
		if f.outlet.Empty() {
			p.Engine.Front.Kill(f.client)
		}
		return
	case f.file != nil && f.file.failed.Load():
		p.Log.Warn().Str("replica", f.Name).Msg("Full sync failed: cannot read the saved snapshot")
		p.Engine.Front.Kill(f.client)
		return
	case f.file != nil && f.file.done.Load():
		f.endCopy()
	case f.State == session.ReplicaWaitEnd && f.piece != nil && f.piece.Done():
		p.Log.Info().Str("replica", f.Name).
			Msg("A replica has been sent the snapshot; the stream starts at its first REPLCONF ACK")
		f.endCopy()
		f.outlet.Switch(nil)
		p.Pause.Here()
	default:
		return
	}
	p.step(core.Sent{F: &f.Follower})
}

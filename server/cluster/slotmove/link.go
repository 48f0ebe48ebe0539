package slotmove

import (
	"context"
	"errors"
	"strings"
	"syscall"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/aof"
	"valkey/server/cluster/slotjob"
	"valkey/server/peer"
)

// link is the connection of an export, with a goroutine that reads and one that writes. Neither sets a deadline: the
// rules end a job whose target is silent, which closes the connection.
type link struct {
	*export
	target peer.Access
	// establish is the CLUSTER SYNCSLOTS ESTABLISH command to send.
	establish []string
	conn      *peer.Conn
}

// Limits on a single reply or command from the target.
const (
	heardElementsMax = 64
	heardBytesMax    = 16 << 10
)

// locked runs f under the engine lock, unless the job has closed its connection.
func (l *link) locked(f func()) {
	l.m.Storage.Appender.Locked(func() {
		if l.ctx.Err() == nil {
			f()
		}
	})
}

func (l *link) post(e slotjob.Event) { l.locked(func() { l.m.step(l.job, e) }) }

func (l *link) run() {
	conn, err := l.target.Dial(l.ctx)
	if err != nil {
		l.post(slotjob.Broken{Why: "Unable to connect to target node: " + cause(err)})
		return
	}
	context.AfterFunc(l.ctx, func() { _ = conn.Close() }) // The job is over, so an error loses nothing.
	l.conn = conn
	conn.Replies.Bound(heardElementsMax, heardBytesMax)
	l.locked(l.register)
	if !l.handshake() {
		return
	}
	l.m.running.Go(l.write) // Wait waits for this goroutine, which ends with the export's context.
	l.post(slotjob.Advanced{To: slotjob.WaitingToSnapshot})
	for l.hear() {
		continue
	}
}

func cause(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return configs.Strerror(errno)
	}
	return err.Error()
}

// register creates a client for the connection, so that CLIENT LIST shows it and CLIENT KILL can close it.
func (l *link) register() {
	e := l.m.Engine
	l.client = &session.Client{Link: clientLink{l}, SlotLink: session.SlotExport, NoEvict: true}
	e.Front.Connect(l.client)
	e.Stats.Connections-- // An outbound connection does not count as received.
	l.client.User, l.client.Authenticated = nil, true
}

// handshake logs in and establishes the job, and reports whether the target has accepted both.
func (l *link) handshake() bool {
	if l.target.Password != "" {
		l.post(slotjob.Advanced{To: slotjob.Authenticating})
		if !l.accepted(l.conn.Login(l.target), "Failed to AUTH to target node: ") {
			return false
		}
	}
	l.post(slotjob.Advanced{To: slotjob.Establishing})
	_, err := l.conn.Ask(l.establish...)
	return l.accepted(err, "Received error during handshake to target: ")
}

// accepted reports whether err, the result of a handshake command, is nil. Otherwise it fails the job, with refused as
// the prefix of an error reply.
func (l *link) accepted(err error, refused string) bool {
	if reply, answered := errors.AsType[resp.Error](err); answered {
		l.post(slotjob.Broken{Why: refused + "-" + string(reply)})
	} else if err != nil {
		l.post(slotjob.Closed{})
	}
	return err == nil
}

// hear reads one SYNCSLOTS command from the target and passes it to the rules. It reports whether to keep reading.
func (l *link) hear() bool {
	v, err := l.conn.Replies.Read()
	switch {
	case err != nil:
		l.post(slotjob.Closed{})
	case v.IsError():
		l.post(slotjob.Broken{Why: "Received error from target: -" + v.Str})
	case len(v.Elems) < len(slotjob.Ack.Command()) || !strings.EqualFold(v.Elems[1].Str, "syncslots"):
		l.post(slotjob.Heard{})
	default:
		l.locked(func() {
			l.client.LastCommand, l.client.ActiveMs = "cluster|syncslots", l.m.Engine.Now()
			l.reportLag()
			l.m.step(l.job, slotjob.Heard{Word: slotjob.Word(strings.ToUpper(v.Elems[2].Str))})
		})
		return true
	}
	return false
}

// write is the writer goroutine. It sends the queued commands, and the snapshot at the point in the queue where it
// began.
func (l *link) write() {
	for sent := 0; l.ctx.Err() == nil; {
		var chunks []chunk
		var pending *slotSnapshot
		lagged := false
		l.m.Storage.Hold(func() {
			l.queue.written(sent)
			l.count(sent)
			if pending, l.pending = l.pending, nil; pending != nil {
				chunks = pending.before
			} else {
				chunks = l.queue.take()
			}
			lagged = l.job.BacklogBytes > 0 && l.queue.lag(l.m.Engine.Now()) == 0
		})
		if lagged {
			l.locked(l.reportLag)
		}
		sent = 0
		for _, c := range chunks {
			sent += len(c.wire)
			l.put(c.wire)
		}
		if pending != nil {
			l.writeSnapshot(pending)
		} else if len(chunks) == 0 {
			select {
			case <-l.wake:
			case <-l.ctx.Done():
			}
		}
	}
}

func (l *link) count(bytes int) {
	l.client.BytesOut += uint64(bytes)
	l.m.Engine.Stats.SlotExportBytes += uint64(bytes)
}

func (l *link) put(wire []byte) {
	if _, err := l.conn.Write(wire); err != nil {
		l.post(slotjob.Closed{})
	}
}

// Write sends a piece of the snapshot.
func (l *link) Write(wire []byte) (int, error) {
	l.put(wire)
	l.m.Storage.Hold(func() { l.count(len(wire)) })
	return len(wire), l.ctx.Err()
}

func (l *link) writeSnapshot(s *slotSnapshot) {
	if err := aof.Rebuild(s, l, l.m.Engine.Store.Kinds(), s.fs, s.tempFile); err != nil {
		l.post(slotjob.Broken{Why: "Failed to perform snapshot: " + err.Error()})
		return
	}
	l.locked(func() { l.m.step(l.job, slotjob.SnapshotSent{OldBytes: s.job.OldBytes()}) })
	l.put(resp.AppendCommand(nil, slotjob.SnapshotEOF.Command()...))
}

// clientLink adapts a link to session.Link, for the client that represents it. Its methods are called under the engine
// lock.
type clientLink struct{ l *link }

// Notify closes the connection of a client that has been killed. The reader then fails the job.
func (c clientLink) Notify() {
	if c.l.client.CloseASAP {
		c.l.conn.Interrupt()
	}
}

func (c clientLink) Unsent() resp.Unsent {
	return resp.Unsent{Bytes: c.l.queue.lag(c.l.m.Engine.Now())}
}

func (clientLink) QueryBuffer() (used, capacity int) { return 0, 0 }
func (clientLink) FD() int                           { return -1 }
func (c clientLink) Remote() string                  { return c.l.conn.RemoteAddr().String() }
func (c clientLink) Local() string                   { return c.l.conn.LocalAddr().String() }
func (clientLink) IsUnix() bool                      { return false }

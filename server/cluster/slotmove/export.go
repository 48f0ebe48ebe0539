package slotmove

import (
	"context"
	"errors"
	"io"
	"net"
	"strconv"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/vfs"
	"valkey/internal/wake"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/topology"
	"valkey/server/peer"
	"valkey/server/persist"
	"valkey/server/snapshot"
	"valkey/store"
	"valkey/store/rdb"
)

// export is the state of an export job that the engine lock guards. Its goroutines are in link.go.
type export struct {
	m   *Mover
	job *slotjob.Job
	// client represents the connection in CLIENT LIST. It is nil until the dial has succeeded.
	client *session.Client

	// ctx ends when the job closes its connection.
	ctx  context.Context
	stop context.CancelFunc
	// wake has capacity 1, and tells the writer goroutine that there is something to write.
	wake chan struct{}

	queue queue
	// db is the database last selected on the connection, or noDB before the first SELECT.
	db int
	// pending is a snapshot that the writer goroutine has yet to pick up, or nil.
	pending *slotSnapshot
}

// slotSnapshot is a running snapshot of a job's slots, which is read from a pipe in RDB format.
type slotSnapshot struct {
	*io.PipeReader
	job *snapshot.Job
	// before holds the chunks queued before the snapshot began, which must be written first.
	before []chunk

	fs vfs.FS
	// tempFile is the path of the temporary file for aof.Rebuild.
	tempFile string
}

const noDB = -1

func (m *Mover) dial(j *slotjob.Job) {
	x := &export{m: m, job: j, wake: make(chan struct{}, 1), db: noDB}
	x.ctx, x.stop = context.WithCancel(m.Context)
	m.exports = append(m.exports, x)
	l := &link{export: x, establish: j.Request(), target: m.AccessTo(m.Router.View().Node(j.Target))}
	if j.User != "" {
		l.target.User, l.target.Password = j.User, j.Password
	}
	m.running.Go(l.run) // Wait waits for this goroutine, which ends with the export's context or its connection.
}

// AccessTo returns the address and credentials with which this node reaches node's client port.
func (m *Mover) AccessTo(node *topology.Node) peer.Access {
	c, port := m.Config, node.TCPPort
	if c.TlsReplication {
		port = node.TLSPort
	}
	return peer.Access{
		Address: net.JoinHostPort(node.IP, strconv.Itoa(port)), Source: c.BindSourceAddr, TLS: m.Certificates(),
		User: c.Primaryuser, Password: c.Primaryauth,
	}
}

func (x *export) close() {
	x.stop()
	if x.client != nil {
		x.m.Engine.Front.Kill(x.client)
	}
}

func (x *export) send(wire []byte) {
	x.queue.add(x.m.Engine.Now(), func(b []byte) []byte { return append(b, wire...) })
	wake.Up(x.wake)
}

// stream queues a write for the target. It runs in the middle of a command, so exceeding the output limit only closes
// the connection, and the job fails when the reader notices.
func (x *export) stream(db int, argv [][]byte) {
	if x.client.CloseASAP {
		return
	}
	x.queue.add(x.m.Engine.Now(), func(b []byte) []byte {
		if db != x.db {
			b, x.db = resp.AppendCommand(b, "SELECT", strconv.Itoa(db)), db
		}
		return resp.AppendCommand(b, argv...)
	})
	x.m.Engine.Front.CheckOutput(x.client)
	wake.Up(x.wake)
}

func (x *export) reportLag() {
	x.m.step(x.job, slotjob.Lagging{Bytes: int64(x.queue.lag(x.m.Engine.Now()))})
}

// beginSnapshot starts a snapshot of the job's slots. Later writes to them are queued, and sent after the snapshot.
func (x *export) beginSnapshot() {
	jobs := &x.m.Storage.Scheduler.Jobs
	r, w := io.Pipe()
	o := jobs.Options(pipeTarget{w}, rdb.V80, false)
	o.Slots = x.job.Slots
	o.Aux = nil
	o.Functions = nil
	o.Imports = nil
	o.Compress = false
	o.Checksum = false
	o.Aging = rdb.AgingNone
	job, err := jobs.Start(persist.Export, o, func(snapshot.Result) {})
	if errors.Is(err, store.ErrSnapshots) {
		x.m.step(x.job, slotjob.SnapshotPostponed{})
		return
	} else if err != nil {
		x.m.step(x.job, slotjob.Broken{Why: "Failed to start snapshot: " + err.Error()})
		return
	}
	context.AfterFunc(x.ctx, func() { _ = r.CloseWithError(persist.ErrUnwanted) }) // Closing the pipe ends the snapshot.
	x.send(resp.AppendCommand(nil, x.m.sizeAnnouncement(x.job.Slots)...))
	x.pending = &slotSnapshot{PipeReader: r, job: job, before: x.queue.chunks, fs: o.FS, tempFile: o.Spill + "-value"}
	x.queue.chunks = nil
	wake.Up(x.wake)
}

// pipeTarget is a snapshot.Target that writes to a pipe, and passes the snapshot's final error to the pipe's reader.
type pipeTarget struct{ *io.PipeWriter }

func (pipeTarget) Open() error { return nil }

func (t pipeTarget) Finish(err error) error {
	t.Cancel(err)
	return err
}

func (t pipeTarget) Cancel(why error) { _ = t.CloseWithError(why) } // CloseWithError never fails.

package search

import (
	"context"
	"time"

	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/engine/reclaim"
	"valkey/server/search"
)

// job is the part of a command that runs outside the engine lock, including writing the reply into a buffer. It is a
// waiting.Task.
type job struct {
	work func(ctx context.Context, w *resp.Writer) error
	// query is true if INFO counts the job among the queries that succeeded or failed.
	query  bool
	cancel context.CancelFunc
	// keep, unless nil, runs under the engine lock when the work has succeeded, and can still fail the command.
	keep func() error

	reply resp.Writer
	err   error
}

// jobSpace is the resp.Space of a job's reply, which stays in one piece on the heap.
type jobSpace struct{ reclaim.Headroom }

func (jobSpace) Terms() resp.Terms         { return resp.Terms{Refusable: true} }
func (jobSpace) Part(int) ([]byte, func()) { return nil, nil }
func (s jobSpace) HasRoom(n int) bool      { return s.Heap(n) }

// Step implements waiting.Task. The engine never calls it, since a goroutine does the job's work.
func (*job) Step(int) bool { return false }

// End stops a job whose client has left.
func (j *job) End() { j.cancel() }

// inline reports whether a command cannot wait for a goroutine, and so must do its work synchronously under the engine
// lock.
func inline(c *engine.Call) bool { return c.Server.Workers == nil || !c.MayDefer() || c.Client.Replays }

// enter queues the command behind the pending changes of ix, so that it sees all earlier writes. See search.Turn.
func enter(c *engine.Call, ix *search.Index) *search.Turn {
	return ix.Enter(search.Access{Inline: inline(c)})
}

// start runs j with a timeout: on a goroutine, or synchronously if the command cannot wait. The handler must return
// start's result.
func (m *module) start(c *engine.Call, timeout time.Duration, j *job) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	j.cancel = cancel
	j.reply.Proto = c.Reply.Proto
	j.reply.Space = jobSpace{c.Server.Memory.Headroom()}
	if inline(c) {
		defer cancel()
		j.err = j.work(ctx, &j.reply)
		return m.answer(c, j)
	}
	finish, workers := c.DeferOutside(j), c.Server.Workers
	workers.Go(func(server context.Context) {
		defer context.AfterFunc(server, cancel)()
		j.err = j.work(ctx, &j.reply)
		workers.Locked(finish)
	})
	return nil
}

// answer sends the buffered reply of a finished job to the client, or returns the job's error.
func (m *module) answer(c *engine.Call, j *job) error {
	if j.err == nil && j.reply.Refused {
		j.err = search.ErrNoRoom
	}
	if j.err == nil && j.keep != nil {
		j.err = j.keep()
	}
	if j.query {
		m.queries.count(j.err)
	}
	if j.err == nil {
		c.Reply.Long(j.reply.Buf)
	}
	return j.err
}

// defaultTimeout returns the timeout of a command that has no TIMEOUT option.
func (m *module) defaultTimeout() time.Duration {
	return time.Duration(m.server.Config.SearchDefaultTimeoutMs) * time.Millisecond
}

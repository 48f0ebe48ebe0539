package search

import (
	"context"
	"time"

	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
)

// job is the part of a command that runs outside the engine lock, up to its finished reply. It is an engine.Task.
type job struct {
	work   func(ctx context.Context, w *resp.Writer) error
	query  bool // it counts as one in INFO
	cancel context.CancelFunc

	reply resp.Writer
	err   error
}

// Step is never called.
func (*job) Step(int) bool { return false }

// End stops a job whose client has left.
func (j *job) End() { j.cancel() }

// inline reports whether a command has to do its work at once, under the engine lock.
func inline(c *engine.Call) bool { return c.Workers == nil || !c.MayDefer() || c.Client.Obeyed }

// enter takes a command's turn at an index.
func enter(c *engine.Call, ix *search.Index) *search.Turn {
	return ix.Enter(search.Access{Inline: inline(c)})
}

// start runs a job, for a limited time. The handler returns what start does.
func (m *module) start(c *engine.Call, timeout time.Duration, j *job) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	j.cancel, j.reply.Proto = cancel, c.Reply.Proto
	if inline(c) {
		defer cancel()
		j.err = j.work(ctx, &j.reply)
		return m.answer(c, j)
	}
	finish, workers := c.DeferOutside(j), c.Workers
	workers.Go(func(server context.Context) {
		defer context.AfterFunc(server, cancel)()
		j.err = j.work(ctx, &j.reply)
		workers.Locked(finish)
	})
	return nil
}

// answer replies for a job that is done.
func (m *module) answer(c *engine.Call, j *job) error {
	if j.query {
		m.queries.count(j.err)
	}
	if j.err == nil {
		c.Reply.Raw(j.reply.Buf)
	}
	return j.err
}

// defaultTimeout is the time of a command that names none.
func (m *module) defaultTimeout() time.Duration {
	return time.Duration(m.engine.Config.SearchDefaultTimeoutMs) * time.Millisecond
}

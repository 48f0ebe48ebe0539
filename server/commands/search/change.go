package search

import (
	"context"

	"valkey/frontend/command"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/search"
)

// definingCommands are the commands that change the definitions of indexes and aliases. The variants whose names have
// an underscore, such as FT._CREATEIFNX, are the forms that RediSearch replicates.
var definingCommands = []engine.Command{
	Create, createIfMissing, Alter, alterIfMissing, DropIndex, dropIndexIfExists, Drop, dropIfExists,
	AliasAdd, aliasAddIfMissing, AliasUpdate, AliasDel, aliasDelIfExists,
}

// change is one run of a command that changes index definitions. Such a command may run several times, and passes the
// engine's usual checks each time: in a cluster it first fetches the other shards' definitions, and it deletes an
// index's keys a few at a time.
type change struct {
	m    *module
	c    *engine.Call
	db   int
	args []string
	progress
}

// progress is the state that a command which changes index definitions carries from one of its runs to the next (see
// [change]). It is a waiting.Task.
type progress struct {
	// cancel stops the goroutine that must finish before the command runs again. It is nil if there is none.
	cancel context.CancelFunc
	// err is the error of the goroutine that the command has waited for. The command fails with it when it runs again.
	err error

	// heard holds the index definitions that the other shards have sent, until the command runs again and merges them.
	heard []search.Version
	// silent holds, by node id, the error of each node that failed to send its index definitions.
	silent map[string]error
	// outdated is an error that names a shard which cannot exchange timestamped index definitions, or nil if no such shard
	// is known.
	outdated error

	// purging is the index whose keys are being deleted. It is nil until the deletion begins.
	purging *search.Index
	pass    purgePass
	// purgeUntilMs is when the last pass may begin. It is 0 during the first.
	purgeUntilMs clock.Instant
}

// Step implements waiting.Task. It does nothing, since the command's next run does the work.
func (*progress) Step(int) bool { return false }

// End stops the goroutine of a command whose client has left.
func (p *progress) End() {
	if p.cancel != nil {
		p.cancel()
	}
}

// changing returns the handler for a command that changes definitions. In a cluster the handler first fetches and
// merges the other shards' versions, and only then calls run.
func changing(run func(*change) error) engine.Handler {
	step := handler(func(m *module, c *engine.Call) error {
		ch := m.newChange(c)
		if ch.err != nil {
			return ch.err
		}
		if _, resumed := c.Deferred().(*progress); !resumed && m.spreads(c) && !inline(c) {
			ch.consult()
			return nil
		}
		// Ignore a definition that cannot be merged. The node that has it logs the error when its background repair
		// (rounds.go) sends it.
		_, _ = m.merge(c, ch.heard)
		ch.heard = nil
		if n, isMade := ch.resume(); isMade {
			return ch.announce(n)
		}
		return run(ch)
	})
	return func(c *engine.Call) error {
		if _, isSent := c.Deferred().(*job); isSent && c.Client.Kept != nil {
			m := moduleOf(c.Server)
			m.noteAnswered(c, c.Client.Kept.Former)
			m.noteAnswered(c, c.Client.Identity())
		}
		return step(c)
	}
}

func (m *module) newChange(c *engine.Call) *change {
	ch := &change{m: m, c: c, db: c.Client.DB, args: arguments(c).Words}
	if p, resumed := c.Deferred().(*progress); resumed {
		ch.progress, ch.cancel = *p, nil
	}
	return ch
}

// await runs work on a goroutine outside the engine lock, and then runs the command again. The handler must return nil
// after calling await.
func (ch *change) await(work func(context.Context, *progress) error) {
	ctx, cancel := context.WithCancel(context.Background())
	next, workers := ch.progress, ch.c.Server.Workers
	next.cancel = cancel
	finish := ch.c.DeferOutside(&next)
	workers.Go(func(server context.Context) {
		defer context.AfterFunc(server, cancel)()
		next.err = work(ctx, &next)
		workers.Locked(finish)
	})
}

// quietForm derives a variant of base that replies OK without doing anything if done reports that the change is already
// in place.
func quietForm(base engine.Command, run func(*change) error, name, summary string,
	done func(*change) bool,
) engine.Command {
	base.Name = name
	base.Summary = summary
	base.DocFlags = command.DocSyscmd
	base.Run = changing(func(ch *change) error {
		if !done(ch) {
			return run(ch)
		}
		ch.c.Reply.OK()
		return nil
	})
	return base
}

// writable returns the index with the given name or alias. It fails unless the client may write all of the index's
// keys.
func (ch *change) writable(name string) (*search.Index, error) {
	ix := ch.m.Find(ch.db, name)
	if ix == nil {
		return nil, ch.m.errNoIndex(name, ch.db)
	}
	return ix, permit(ch.c, ix.Schema.Prefixes, command.Update)
}

// recordChange counts a change of the definitions as a write, and propagates words as a command to replicas and the
// append-only file.
func recordChange(c *engine.Call, words ...string) { recordChangeIn(c, c.Client.DB, words...) }

// recordChangeIn is like recordChange, for database db instead of the client's.
func recordChangeIn(c *engine.Call, db int, words ...string) {
	argv := make([][]byte, len(words))
	for i, word := range words {
		argv[i] = []byte(word)
	}
	c.Server.Keyspace.AddDirty(1)
	c.EffectIn(db, argv...)
}

// stampNow records the time at which a client has changed the index, alias or word list s. The time is later than that
// of the previous change, even if the nodes' clocks disagree.
func (m *module) stampNow(c *engine.Call, s search.Subject) {
	v, _ := m.Version(c.Client.DB, s)
	v.Ms = max(c.Wall().Ms(), v.Ms+1)
	m.stamp(c, v)
}

// stamp records and propagates the time at which the definition v changed, in a cluster. It does nothing for a replayed
// command, since a primary's stream and the append-only file already carry those times.
func (m *module) stamp(c *engine.Call, v search.Version) {
	if c.Server.Clustered() && !c.Client.Replays {
		m.Stamp(c.Client.DB, v)
		recordChange(c, search.StampCommand(v)...)
	}
}

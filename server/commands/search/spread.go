package search

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	gate "valkey/server/engine/change"
	"valkey/server/search"
	"valkey/server/strict/barrier"
)

// spreadTimeout is how long a change of the definitions waits for a shard.
const spreadTimeout = 10 * time.Second

// spreads reports whether the command's change of the definitions must be sent to other shards. That is the case in a
// cluster with other primaries, unless the command is being replayed.
func (m *module) spreads(c *engine.Call) bool {
	return c.Server.Clustered() && !c.Client.Replays &&
		slices.ContainsFunc(routing.View(c.Server).Nodes, m.otherPrimary)
}

// targets returns the other shards' primaries.
func (ch *change) targets() []*target {
	return ch.m.targets(ch.c.Client.HasShardPorts(), ch.m.otherPrimary)
}

// consult fetches the other shards' versions of the index definitions and then runs the command again, so that the
// command is validated against the definitions of the whole cluster.
func (ch *change) consult() {
	targets := ch.targets()
	db := ch.db
	digest := ch.m.Digest(ch.db)
	ch.await(func(ctx context.Context, p *progress) error {
		answers, errs := askAll(targets, func(t *target) (holdings, error) { return t.holdings(ctx, db, digest) })
		p.silent = map[string]error{}
		for i, t := range targets {
			switch err := errs[i]; {
			case lacksVersions(err):
				p.outdated = errOutdated(t, err)
			case err != nil:
				p.silent[t.node.ID] = err
			case !t.optional():
				p.heard = append(p.heard, answers[i].versions...)
			}
		}
		return nil
	})
}

// holdings is a node's answer to FT._SHARD VERSIONS: the definitions that it has in one database.
type holdings struct {
	digest string
	// versions is nil if the node's digest equals the digest in the request, so that there is nothing to merge.
	versions []search.Version
}

func (t *target) holdings(ctx context.Context, db int, digest string) (h holdings, err error) {
	ctx, cancel := context.WithTimeout(ctx, spreadTimeout)
	defer cancel()
	v, err := t.do(ctx, db, []string{shardCommand, "VERSIONS", digest})
	if err != nil || len(v.Elems) == 0 {
		return holdings{digest: digest}, err
	}
	var words []string
	for _, word := range v.Elems[1:] {
		words = append(words, word.Str)
	}
	h.digest = v.Elems[0].Str
	h.versions, err = search.ParseVersions(words)
	return h, err
}

// lacksVersions reports whether a node's error shows that it accepts only FT._SHARD CREATE and DROP. Either its release
// cannot exchange timestamped definitions, or its ACL rules were written for such a release.
func lacksVersions(err error) bool {
	reply, ok := errors.AsType[resp.Error](err)
	return ok && (reply == errPrefix || strings.HasPrefix(string(reply), unknownSubcommand) ||
		strings.HasPrefix(string(reply), "NOPERM"))
}

// notice describes a change of the definitions that is to be announced to the other shards. changed is false if this
// node had nothing to change.
type notice struct {
	// name is the name of the changed index, alias or word list. All definitions and tombstones with that name are sent to
	// the other shards.
	name    string
	changed bool
	// unchanged is the error that the client gets if no node has changed anything.
	unchanged error
	// reply writes the reply on success. Nil means OK.
	reply func(*resp.Writer)
	// older holds the commands to send to a node that cannot exchange timestamped definitions. It is nil if no commands
	// can make the change there.
	older [][]string
}

// announce sends a change to the other shards, and replies to the client. A shard that cannot be reached gets the
// change later, from the background repair in rounds.go.
func (ch *change) announce(n notice) error {
	m, c := ch.m, ch.c
	if n.reply == nil {
		n.reply = (*resp.Writer).OK
	}
	if !m.spreads(c) || inline(c) {
		if !n.changed {
			return n.unchanged
		}
		if m.spreads(c) {
			m.spreadLater(n.name, ch.sender(n))
		}
		n.reply(c.Reply)
		return nil
	}
	ch.noteBegun(n)
	send := ch.sender(n)
	return m.start(c, spreadTimeout, &job{work: func(ctx context.Context, w *resp.Writer) error {
		changed, err := send(ctx)
		switch {
		case err != nil:
			return err
		case !changed && !n.changed:
			return n.unchanged
		}
		n.reply(w)
		return nil
	}})
}

// sender returns a function that sends the change n to the other shards, outside the engine lock, and reports whether
// any of them changed. A shard that did not answer earlier, in [change.consult], fails at once instead of being waited
// for again.
func (ch *change) sender(n notice) func(context.Context) (changed bool, err error) {
	targets := ch.targets()
	db := ch.db
	silent := ch.silent
	named := slices.DeleteFunc(ch.m.Versions(db), func(v search.Version) bool { return v.Name != n.name })
	merge := search.AppendVersions([]string{shardCommand, "MERGE", ""}, named)
	return func(ctx context.Context) (bool, error) {
		if err := ch.m.awaitCommit(ctx); err != nil {
			return false, err
		}
		changed, errs := askAll(targets, func(t *target) (bool, error) {
			if err := silent[t.node.ID]; err != nil {
				return false, err
			}
			v, err := t.do(ctx, db, merge)
			if lacksVersions(err) && n.older != nil {
				return t.doAll(ctx, db, n.older)
			}
			return v.Int == 1, err
		})
		return slices.Contains(changed, true), unspread(targets, errs)
	}
}

// commitLookEvery is how often awaitCommit looks. A commit takes a round trip to the replicas.
const commitLookEvery = 500 * time.Microsecond

// awaitCommit returns once the definitions that a strict primary has now would survive its failover. It must precede
// sending them, or a primary that has been replaced could give the other shards a change that its own never gets. It
// takes the engine lock.
func (m *module) awaitCommit(ctx context.Context) error {
	for mark := int64(-1); ; {
		var isCommitted, isDemoted bool
		m.server.Workers.Hold(func() {
			b := barrier.Of(m.server)
			if mark < 0 {
				mark = b.Mark()
			}
			isCommitted = b.HasPassed(mark)
			isDemoted = routing.ShardOf(m.server) != nil && m.server.Changes.Obstacles(gate.Message).Has(gate.Replica)
		})
		if isCommitted && !isDemoted {
			return nil
		}
		if isDemoted || !pause(ctx, commitLookEvery) {
			return session.ErrUncommitted
		}
	}
}

// doAll runs commands on t in order, and reports whether the last one changed anything. It stops at the first error; a
// missing index stops it too, but is not an error.
func (t *target) doAll(ctx context.Context, db int, commands [][]string) (changed bool, err error) {
	var v resp.Value
	for _, command := range commands {
		if v, err = t.do(ctx, db, command); errors.Is(err, errNotHere) {
			return false, nil
		} else if err != nil {
			return false, err
		}
	}
	return v.Int == 1, nil
}

// unspread returns an error for the first node that a change of definitions has failed to reach, or nil. Nodes whose
// shard has no slots do not count.
func unspread(targets []*target, errs []error) error {
	for i, t := range targets {
		if errs[i] != nil && !t.optional() {
			return errUnspread(t, errs[i])
		}
	}
	return nil
}

// spreadLater calls send in the background, for a change made by a transaction or script, which cannot wait. A failure
// is only logged.
func (m *module) spreadLater(name string, send func(context.Context) (bool, error)) {
	done := make(chan struct{})
	m.spreading = done
	m.server.Workers.Go(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, spreadTimeout)
		defer cancel()
		_, err := send(ctx)
		close(done)
		if err != nil {
			m.warn("A transaction or script has changed a search index", session.LogText("index", name),
				session.LogErr(err))
		}
	})
}

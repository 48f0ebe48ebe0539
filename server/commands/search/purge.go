package search

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/command"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/search"
)

// A drop that also deletes the index's keys (a purge) deletes them first, a few at a time, and drops the index last. So
// an interrupted command can be repeated, and a drop that reaches a node late never deletes a key there. Replicas and
// the AOF get a DEL for each key.

// shardPurge deletes the next few keys of an index on this shard:
//
//	FT._SHARD PURGE index definition[@stamp] cursor
//
// The reply is the next cursor. The first call passes an empty cursor, and an empty one in the reply means that no keys
// are left. With the sender's stamp of the index, a later index of that name is refused, since the sender may have been
// frozen for any time. The reply is then an array of the cursor and the checksum of this shard's slots. Releases up to
// 0.8.0 take no stamp, and answer errOtherSchema.
var shardPurge = engine.Command{
	Spec: command.Spec{
		Name: "purge", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(1) for each call",
		Summary:    "Deletes some of this shard's keys of an index, and replies with the next cursor.",
		Arity:      5,
		Flags:      command.Write | command.DynamicKeys,
		Args:       []command.Arg{indexArg, command.Str("definition"), command.Str("cursor")},
	},
	Run: handler((*module).purgeHere),
}

func (m *module) purgeHere(c *engine.Call) error {
	args := arguments(c).Words
	definition, stamp, isStamped := strings.Cut(args[1], "@")
	sendersMs, _ := strconv.ParseInt(stamp, 10, 64) // A malformed stamp counts as the earliest.
	ix := m.Named(c.Client.DB, args[0])
	switch {
	case ix == nil:
		return errNotHere
	case isStamped && m.stampOf(ix) > sendersMs:
		return errPurgeInterrupted
	case definitionChecksum(ix.Schema) != definition:
		return errOtherSchema
	}
	if err := permit(c, ix.Schema.Prefixes, command.Update); err != nil {
		return err
	}
	next := deleteSlice(c, ix, args[2])
	if !isStamped {
		c.Reply.BulkString(next)
		return nil
	}
	c.Reply.Array(2)
	c.Reply.BulkString(next)
	c.Reply.BulkString(m.ownSlots())
	return nil
}

func (m *module) stampOf(ix *search.Index) (ms int64) {
	v, _ := m.Version(ix.DB(), search.IndexSubject(ix.Schema))
	return v.Ms
}

// ownSlots returns the checksum of this node's slots, or "" outside a cluster.
func (m *module) ownSlots() string {
	if v := routing.View(m.server); v != nil {
		return slotsChecksum(v.Myself)
	}
	return ""
}

func deleteSlice(c *engine.Call, ix *search.Index, cursor string) (next string) {
	keys, next := ix.Keys(cursor)
	for _, key := range keys {
		if w := c.WriteAny(c.DynamicKey(key)); w.Exists() {
			w.Remove()
		}
	}
	return next
}

// purgePass is one walk over the keys of an index, first on the other shards and then here. It finds them all only if
// each shard has the same slots throughout, as this node knew them at its start. Otherwise another pass follows.
type purgePass struct {
	hasBegun bool
	// ownSlots is the checksum of this node's slots at the start.
	ownSlots string
	// hasMoved is set once a shard has been found with other slots.
	hasMoved bool
	cursor   string
}

// purge deletes the keys of ix on all shards. If done is false, the command's handler must return err at once. If err
// is nil, the command then runs again to continue the purge.
func (ch *change) purge(ix *search.Index) (done bool, err error) {
	if err := permit(ch.c, ix.Schema.Prefixes, command.Update); err != nil {
		return false, err
	}
	ch.purging = ix
	pass := &ch.pass
	if !pass.hasBegun {
		*pass = purgePass{hasBegun: true, ownSlots: ch.m.ownSlots()}
		if !ch.c.Client.Replays && !ch.m.isLocal(ix) {
			return false, ch.purgeElsewhere(ix)
		}
	}
	for {
		pass.hasMoved = pass.hasMoved || ch.m.ownSlots() != pass.ownSlots
		if pass.cursor = deleteSlice(ch.c, ix, pass.cursor); pass.cursor == "" {
			break
		}
		if !inline(ch.c) {
			ch.c.Defer(new(ch.progress))
			return false, nil
		}
	}
	if pass.hasMoved {
		return false, ch.purgeAgain()
	}
	return true, nil
}

// purgeAgain retries the purge after a short delay, so that the new slot ownership can propagate.
func (ch *change) purgeAgain() error {
	now := ch.m.server.Now()
	ch.purgeUntilMs = cmp.Or(ch.purgeUntilMs, now.AddMs(spreadTimeout.Milliseconds()))
	if now > ch.purgeUntilMs {
		return errPurgeMoving
	}
	ch.pass = purgePass{}
	ch.await(func(ctx context.Context, _ *progress) error {
		pause(ctx, retryPause)
		return nil
	})
	return nil
}

func (ch *change) purgeElsewhere(ix *search.Index) error {
	if inline(ch.c) {
		return errPurgeCannotWait
	}
	if ch.outdated != nil {
		return ch.outdated
	}
	targets := ch.targets()
	for _, t := range targets {
		if err := ch.silent[t.node.ID]; err != nil && !t.optional() {
			return errShard(t, err)
		}
	}
	order := purgeOrder{db: ch.db, name: ix.Schema.Name, definition: definitionChecksum(ix.Schema)}
	order.stamp = "@" + strconv.FormatInt(ch.m.stampOf(ix), 10)
	ch.await(func(ctx context.Context, p *progress) error {
		moved, errs := askAll(targets, func(t *target) (bool, error) { return t.purge(ctx, order) })
		p.pass.hasMoved = slices.Contains(moved, true)
		return unspread(targets, errs)
	})
	return nil
}

// purgeOrder has the arguments of shardPurge.
type purgeOrder struct {
	db                      int
	name, definition, stamp string
}

// purge deletes the keys of an index on another shard, and reports whether that had other slots than t.node at any
// time.
func (t *target) purge(ctx context.Context, o purgeOrder) (hasMoved bool, err error) {
	slots := slotsChecksum(t.node)
	for cursor := ""; ; {
		slice, cancel := context.WithTimeout(ctx, spreadTimeout)
		retries := t.retries
		v, err := t.do(slice, o.db, []string{shardCommand, "PURGE", o.name, o.definition + o.stamp, cursor})
		cancel()
		if len(v.Elems) == 2 {
			hasMoved = hasMoved || v.Elems[1].Str != slots
			v = v.Elems[0]
		}
		switch {
		case errors.Is(err, errOtherSchema) && o.stamp != "": // The node may be of an earlier release.
			o.stamp = ""
		case err != nil:
			return hasMoved, err
		case t.retries != retries: // A cursor means nothing to another process.
			cursor = ""
		case v.Str == "":
			return hasMoved, nil
		default:
			cursor = v.Str
		}
	}
}

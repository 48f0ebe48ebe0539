package search

import (
	"context"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/search"
)

// A drop that also deletes the index's keys (a purge) deletes them first, a few at a time, and drops the index last. So
// an interrupted command can be repeated, and a drop that reaches a node late never deletes a key there. Replicas and
// the AOF get a DEL for each key.

// shardPurge deletes the next few keys of an index on this shard:
//
//	FT._SHARD PURGE index definition cursor
//
// The reply is the next cursor. The first call passes an empty cursor, and an empty reply means that no keys are left.
var shardPurge = engine.Command{
	Spec: command.Spec{
		Name: "purge", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(1) for each call",
		Summary:    "Deletes some of this shard's keys of an index, and replies with the next cursor.",
		Arity:      5,
		Flags:      command.Write | command.DynamicKeys,
		Args:       []command.Arg{indexArg, command.Str("definition"), command.Str("cursor")},
	},
	Run: handler(func(m *module, c *engine.Call) error {
		args := arguments(c).Words
		ix := m.Named(c.Client.DB, args[0])
		switch {
		case ix == nil:
			return errNotHere
		case definitionChecksum(ix.Schema) != args[1]:
			return errOtherSchema
		}
		if err := permit(c, ix.Schema.Prefixes, command.Update); err != nil {
			return err
		}
		c.Reply.BulkString(deleteSlice(c, ix, args[2]))
		return nil
	}),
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

// purge deletes the keys of ix on all shards. If done is false, the command's handler must return err at once. If err
// is nil, the command then runs again to continue the purge.
func (ch *change) purge(ix *search.Index) (done bool, err error) {
	if err := permit(ch.c, ix.Schema.Prefixes, command.Update); err != nil {
		return false, err
	}
	if ch.purging == nil && !ch.c.Client.Replays && !ch.m.isLocal(ix) {
		return false, ch.purgeElsewhere(ix)
	}
	ch.purging = ix
	for {
		if ch.cursor = deleteSlice(ch.c, ix, ch.cursor); ch.cursor == "" {
			return true, nil
		}
		if !inline(ch.c) {
			ch.c.Defer(new(ch.progress))
			return false, nil
		}
	}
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
	ch.purging = ix
	db := ch.db
	name := ix.Schema.Name
	definition := definitionChecksum(ix.Schema)
	ch.await(func(ctx context.Context, _ *progress) error {
		_, errs := askAll(targets, func(t *target) (struct{}, error) {
			return struct{}{}, t.purge(ctx, db, name, definition)
		})
		return unspread(targets, errs)
	})
	return nil
}

// purge deletes the keys of an index on another shard.
func (t *target) purge(ctx context.Context, db int, name, definition string) error {
	for cursor := ""; ; {
		slice, cancel := context.WithTimeout(ctx, spreadTimeout)
		retries := t.retries
		v, err := t.do(slice, db, []string{shardCommand, "PURGE", name, definition, cursor})
		cancel()
		switch {
		case err != nil:
			return err
		case t.retries != retries: // A cursor means nothing to another process.
			cursor = ""
		case v.Str == "":
			return nil
		default:
			cursor = v.Str
		}
	}
}

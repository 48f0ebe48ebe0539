package search

import (
	"cmp"
	"errors"
	"slices"

	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/schema"
)

// shardVersions replies with the database's index definitions and tombstones, each with the time of its last change. It
// replies with nil if their digest equals the given one:
//
//	FT._SHARD VERSIONS digest
//
// Otherwise the reply is this node's digest, followed by the definitions as search.AppendVersions encodes them.
var shardVersions = engine.Command{
	Spec: command.Spec{
		Name: "versions", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(1) if the digest is right, else O(N) for N definitions",
		Summary:    "Returns this shard's definitions, unless the sender has the same.",
		Arity:      3,
		Flags:      command.Readonly | command.Fast | command.SkipMonitor,
		Args:       []command.Arg{command.Str("digest")},
	},
	Run: handler(func(m *module, c *engine.Call) error {
		if err := permit(c, allKeys, command.Access); err != nil {
			return err
		}
		digest := m.Digest(c.Client.DB)
		if digest == string(c.Argv[2]) {
			c.Reply.Null()
			return nil
		}
		words := search.AppendVersions([]string{digest}, m.Versions(c.Client.DB))
		c.Reply.Array(len(words))
		for _, word := range words {
			c.Reply.BulkString(word)
		}
		return nil
	}),
}

// shardMerge applies the versions that supersede this shard's, and replies whether a definition has changed:
//
//	FT._SHARD MERGE digest versions...
//
// A non-empty digest means that the versions are the cluster's complete set. If the receiver has no slots and no keys,
// and its own versions still have that digest, it replaces them with the given ones, since its own may be left over
// from an earlier use of the node.
var shardMerge = engine.Command{
	Spec: command.Spec{
		Name: "merge", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(N) for N definitions",
		Summary:    "Takes over the definitions of another shard that are newer than this one's.",
		Arity:      -3,
		Flags:      command.Write,
		Args:       []command.Arg{command.Str("digest"), command.Str("version").Many().Opt()},
	},
	Run: handler(func(m *module, c *engine.Call) error {
		if !c.Server.Clustered() {
			return errScope("MERGE")
		}
		if err := permit(c, allKeys, command.Update); err != nil {
			return err
		}
		args := arguments(c).Words
		versions, err := search.ParseVersions(args[1:])
		if err != nil {
			return err
		}
		take := m.merge
		if args[0] == m.Digest(c.Client.DB) && routing.View(c.Server).Myself.Slots.Empty() && c.DB.Len() == 0 {
			take = m.adopt
		}
		// A primary that has restarted empty gets the definitions at once, and must still give way to its replica.
		defer c.Server.Keyspace.DisownSince(c.Server.Keyspace.OwnChanges())
		changed, err := take(c, versions)
		return replyChanged(c, changed, err)
	}),
}

// allKeys is the list of prefixes that covers every key.
var allKeys = []string{""}

// mayWriteAll reports whether the client may write every key. Unlike permit, it adds no denial to the ACL log.
func mayWriteAll(c *engine.Call) bool {
	r := acl.Request{Command: c.Cmd, Argv: c.Argv, DB: c.Client.DB, Databases: int(c.Config.Databases)}
	return c.Client.User == nil || c.Front.Users.CheckPrefixes(c.Client.User, r, allKeys, command.Update)
}

// merge applies those of the given versions of definitions that are newer than this node's own, and reports whether any
// definition has changed.
func (m *module) merge(c *engine.Call, versions []search.Version) (changed bool, err error) {
	return m.applyAll(c, versions, func(v search.Version) bool {
		own, known := m.Version(c.Client.DB, v.Subject)
		return !known || v.Supersedes(own)
	})
}

// adopt is like merge, but replaces this node's definitions with the given versions even if those are older. It leaves
// no tombstones for the definitions that it removes.
func (m *module) adopt(c *engine.Call, versions []search.Version) (changed bool, err error) {
	given := bySubject(versions)
	for _, own := range m.Versions(c.Client.DB) {
		if given[own.Subject].IsTombstone() {
			changed = m.undefine(c, own.Subject) || changed
		}
	}
	applied, err := m.applyAll(c, versions, func(search.Version) bool { return true })
	return changed || applied, err
}

func bySubject(versions []search.Version) map[search.Subject]search.Version {
	table := make(map[search.Subject]search.Version, len(versions))
	for _, v := range versions {
		table[v.Subject] = v
	}
	return table
}

// applyAll applies the versions that want accepts, and reports whether a definition has changed. A failure does not
// stop the others; the first error is returned.
func (m *module) applyAll(c *engine.Call, versions []search.Version, want func(search.Version) bool) (bool, error) {
	var changed bool
	var failure error
	// Apply tombstones first, since they free index names, then indexes, and last aliases and lists, which may need their
	// indexes.
	rank := func(v search.Version) int { return oneIf(!v.IsTombstone()) * (1 + oneIf(!v.IsIndex())) }
	slices.SortStableFunc(versions, func(a, b search.Version) int { return cmp.Compare(rank(a), rank(b)) })
	for _, v := range versions {
		if !want(v) {
			continue
		}
		applied, err := m.apply(c, v)
		changed = changed || applied
		if err != nil && failure == nil {
			failure = errMerge(v.Name, err)
		}
	}
	return changed, failure
}

func (m *module) apply(c *engine.Call, v search.Version) (changed bool, err error) {
	own, _ := m.Version(c.Client.DB, v.Subject)
	switch {
	case slices.Equal(own.Words, v.Words):
	case v.IsTombstone():
		changed = m.undefine(c, v.Subject)
	case v.IsList():
		if changed = m.replaceList(c, v.Subject, v.Words); !changed {
			return false, nil
		}
	case v.IsAlias():
		ix := m.Named(c.Client.DB, v.Words[0])
		if ix == nil { // Either the index or the alias's tombstone will arrive later.
			return false, nil
		}
		m.setAlias(c, ix, v.Name)
		changed = true
	default:
		return m.applyIndex(c, v)
	}
	m.stamp(c, v)
	return changed, nil
}

var errOtherSubject = errors.New("its definition has another name or other prefixes")

func (m *module) applyIndex(c *engine.Call, v search.Version) (changed bool, err error) {
	s, err := schema.Parse(v.Words, schema.Widest)
	if err != nil {
		return false, err
	}
	if search.IndexSubject(s) != v.Subject {
		return false, errOtherSubject
	}
	if old := m.Named(c.Client.DB, v.Name); old != nil && search.IndexSubject(old.Schema) != v.Subject {
		rival, _ := m.Version(c.Client.DB, search.IndexSubject(old.Schema))
		if rival.Outranks(v) {
			m.stamp(c, v.Tombstone())
			return false, nil
		}
		m.remove(c, old)
		m.stamp(c, rival.Tombstone())
	}
	// A definition that arrives late must be backfilled despite SKIPINITIALSCAN, since keys have been written meanwhile.
	late := c.Wall().Ms()-v.Ms > spreadTimeout.Milliseconds()
	if err := m.define(c, s, late || !s.SkipInitialScan); err != nil {
		return false, err
	}
	m.stamp(c, v)
	return true, nil
}

// undefine removes the index, alias or word list s, and reports whether it existed.
func (m *module) undefine(c *engine.Call, s search.Subject) bool {
	db := c.Client.DB
	switch own, _ := m.Version(db, s); {
	case own.IsTombstone():
		return false
	case s.IsList():
		m.replaceList(c, s, nil)
	case s.IsAlias():
		m.unsetAlias(c, m.Aliased(db, s.Name), s.Name)
	default:
		m.remove(c, m.Named(db, s.Name))
	}
	return true
}

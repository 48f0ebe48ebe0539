package search

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/resp"
	"valkey/server/cluster/routing"
	"valkey/server/search/schema"
)

// In a cluster each change of a definition is stamped with its time, and a drop leaves a tombstone. So two nodes can
// tell which of them has missed a change. Outside a cluster there are no stamps.

// Subject identifies a versioned definition: an alias, a word list, or an index together with its key prefixes. An
// index of the same name with other prefixes is a different subject, so that no change affects keys that its user was
// not allowed to write.
type Subject struct{ Name, Scope string }

const aliasScope = "alias"

// AliasSubject returns the Subject that identifies an alias among the versioned definitions.
func AliasSubject(alias string) Subject { return Subject{alias, aliasScope} }

// IndexSubject returns the Subject that identifies an index among the versioned definitions.
func IndexSubject(s *schema.Schema) Subject {
	return Subject{s.Name, digestOf(slices.Sorted(slices.Values(s.Prefixes)))}
}

// IsAlias reports whether the subject is an alias.
func (s Subject) IsAlias() bool { return s.Scope == aliasScope }

// IsIndex reports whether the subject is an index.
func (s Subject) IsIndex() bool { return !s.IsAlias() && !s.IsList() }

func digestOf(words []string) string {
	sum := sha256.Sum256(resp.AppendCommand(nil, words...))
	return hex.EncodeToString(sum[:sha256.Size/2])
}

// Version is the state of an index, alias or word list after a change: its definition or a tombstone, and the time of
// the change.
type Version struct {
	Subject
	// Ms is the Unix time of the change.
	// It is 0 for a definition from outside a cluster, or from a release without stamps.
	Ms int64
	// Words holds the arguments of FT.CREATE, the name of an alias's index, or the words of a list.
	// It is empty for a tombstone.
	Words []string
}

// IsTombstone reports whether v records that its index, alias or word list was dropped.
func (v Version) IsTombstone() bool { return len(v.Words) == 0 }

// Tombstone returns the earliest drop record that supersedes v. Every node computes the same one.
func (v Version) Tombstone() Version { return Version{Subject: v.Subject, Ms: v.Ms} }

// Supersedes reports whether v replaces o, another version of the same subject.
func (v Version) Supersedes(o Version) bool {
	switch {
	case v.Ms != o.Ms:
		return v.Ms > o.Ms
	case v.IsTombstone() || o.IsTombstone():
		return !o.IsTombstone()
	}
	return slices.Compare(v.Words, o.Words) > 0
}

// Outranks reports whether index v wins a name conflict with o, an index of the same name with other prefixes. The
// older one wins, as if the newer had been refused. An index without a timestamp is a leftover, and loses to one that
// has one.
func (v Version) Outranks(o Version) bool {
	if (v.Ms == 0) != (o.Ms == 0) {
		return o.Ms == 0
	}
	return v.compare(o) < 0
}

func (v Version) compare(o Version) int {
	return cmp.Or(cmp.Compare(v.Ms, o.Ms), strings.Compare(v.Name, o.Name), strings.Compare(v.Scope, o.Scope))
}

// AppendVersions appends versions to words in the form that nodes exchange: for each version its name, scope, time and
// word count, followed by its Words.
func AppendVersions(words []string, versions []Version) []string {
	for _, v := range versions {
		words = append(words, v.Name, v.Scope, strconv.FormatInt(v.Ms, 10), strconv.Itoa(len(v.Words)))
		words = append(words, v.Words...)
	}
	return words
}

// ParseVersions parses the output of AppendVersions.
func ParseVersions(words []string) (versions []Version, err error) {
	for len(words) > 0 {
		const head = 4
		if len(words) < head {
			return nil, errVersion
		}
		v, err := parseHead(words[0], words[1], words[2])
		n, errCount := strconv.Atoi(words[3])
		if words = words[head:]; err != nil || errCount != nil || n < 0 || n > len(words) {
			return nil, errVersion
		}
		v.Words, words = slices.Clone(words[:n]), words[n:]
		versions = append(versions, v)
	}
	return versions, nil
}

func parseHead(name, scope, ms string) (Version, error) {
	const msBits = 62 // The limit leaves headroom to increment a time without overflow.
	n, err := strconv.ParseUint(ms, 10, msBits)
	if err != nil || strings.Contains(scope, " ") {
		return Version{}, errVersion
	}
	return Version{Subject: Subject{name, scope}, Ms: int64(n)}, nil
}

// storedVersion is the part of a Version that the registry stores in addition to the definition itself.
type storedVersion struct {
	ms        int64
	tombstone bool
}

// Version returns the current version of a subject, if there is one.
func (r *Registry) Version(db int, s Subject) (v Version, known bool) {
	st := r.stamps[db][s]
	v = Version{Subject: s, Ms: st.ms, Words: r.List(db, s)}
	if ix := r.Aliased(db, s.Name); ix != nil && s.IsAlias() {
		v.Words = []string{ix.Schema.Name}
	} else if ix := r.Named(db, s.Name); ix != nil && ix.subject == s {
		v.Words = ix.Schema.Words
	}
	// A primary of a release without version timestamps has created the definition again, which must supersede the
	// tombstone.
	if st.tombstone && !v.IsTombstone() {
		v.Ms++
	}
	return v, st.tombstone || !v.IsTombstone()
}

// Versions returns the versions of all indexes, aliases and word lists in db, oldest first.
func (r *Registry) Versions(db int) (versions []Version) {
	subjects := map[Subject]storedVersion{}
	maps.Copy(subjects, r.stamps[db])
	for s := range r.lists[db] {
		subjects[s] = storedVersion{}
	}
	if c := r.dbs[db]; c != nil {
		for _, ix := range c.byName {
			subjects[ix.subject] = storedVersion{}
		}
		for alias := range c.aliases {
			subjects[AliasSubject(alias)] = storedVersion{}
		}
	}
	for s := range subjects {
		if v, known := r.Version(db, s); known {
			versions = append(versions, v)
		}
	}
	slices.SortFunc(versions, Version.compare)
	return versions
}

// Digest returns a hash of all versions in db. Two nodes compare digests to check that their versions agree.
func (r *Registry) Digest(db int) string {
	if r.digests[db] == "" {
		r.digests[db] = digestOf(AppendVersions(nil, r.Versions(db)))
	}
	return r.digests[db]
}

// Databases returns the sorted numbers of the databases that may have a definition or a tombstone.
func (r *Registry) Databases() []int {
	dbs := slices.AppendSeq(slices.Collect(maps.Keys(r.dbs)), maps.Keys(r.stamps))
	dbs = slices.AppendSeq(dbs, maps.Keys(r.lists))
	slices.Sort(dbs)
	return slices.Compact(dbs)
}

// Stamp records the time of v, after the caller has created or removed its definition.
func (r *Registry) Stamp(db int, v Version) {
	r.setStamp(db, v.Subject, storedVersion{v.Ms, v.IsTombstone()})
}

func (r *Registry) setStamp(db int, s Subject, st storedVersion) {
	if recovery := routing.RecoveryOf(r.server); recovery != nil {
		recovery.Stamped = true
	}
	if !r.server.Config.ClusterEnabled {
		return
	}
	if r.stamps[db] == nil {
		r.stamps[db] = map[Subject]storedVersion{}
	}
	r.stamps[db][s] = st
	r.server.States.Set(r.stamped, true)
	clear(r.digests)
	if st.tombstone && len(r.stamps[db]) > tombstonesMax {
		r.forgetTombstone(db)
	}
}

// forgetTombstone removes the oldest tombstone of db if there are more than tombstonesMax. Every node picks the same
// one.
func (r *Registry) forgetTombstone(db int) {
	var oldest Version
	n := 0
	for s, st := range r.stamps[db] {
		if !st.tombstone {
			continue
		}
		if v := (Version{Subject: s, Ms: st.ms}); n == 0 || v.compare(oldest) < 0 {
			oldest = v
		}
		n++
	}
	if n > tombstonesMax {
		delete(r.stamps[db], oldest.Subject)
	}
}

// stampMark is the prefix that marks the argument of FT._SHARD DROP as a stamp instead of an index name. See
// StampCommand.
const stampMark = "\x00stamp "

// StampCommand returns the command that carries the timestamp of v to replicas, snapshots and the AOF. A replica of a
// release without these timestamps must be able to run it, so it looks like the drop of an index that does not exist.
func StampCommand(v Version) []string {
	return []string{"FT._SHARD", "DROP", fmt.Sprintf("%s%d %t %s %s", stampMark, v.Ms, v.IsTombstone(), v.Scope, v.Name)}
}

// ReplayStamp records the stamp encoded in the argument of a StampCommand. It reports false if argument is not a stamp.
func (r *Registry) ReplayStamp(db int, argument string) bool {
	const parts = 4
	rest, marked := strings.CutPrefix(argument, stampMark)
	words := strings.SplitN(rest, " ", parts)
	if !marked || len(words) != parts {
		return false
	}
	v, err := parseHead(words[3], words[2], words[0])
	if err == nil {
		r.setStamp(db, v.Subject, storedVersion{v.Ms, words[1] == "true"})
	}
	return err == nil
}

package search

import (
	"strings"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/search"
)

// DropIndex is FT.DROPINDEX.
var DropIndex = engine.Command{
	Spec: command.Spec{
		Name: "ft.dropindex", Since: since,
		Complexity: "O(1); with DD, O(N) for N keys in the index, in slices",
		Summary:    "Removes an index, and with DD its keys.",
		Arity:      -2,
		Flags:      command.Write | command.Fast | command.DynamicKeys,
		Args:       []command.Arg{indexArg, command.Token("dd", "DD").Opt()},
	},
	Run: changing(keepingDrop.run),
}

// Drop is FT.DROP.
var Drop = engine.Command{
	Spec: command.Spec{
		Name: "ft.drop", Since: since,
		Complexity: "O(N) for N keys in the index, in slices; O(1) with KEEPDOCS",
		Summary:    "Removes an index, and its keys unless KEEPDOCS is given.",
		Arity:      -2,
		Flags:      command.Write | command.DynamicKeys,
		Args:       []command.Arg{indexArg, command.Token("keepdocs", "KEEPDOCS").Opt()},
	},
	Run: changing(purgingDrop.run),
}

var (
	dropIndexIfExists = quietForm(DropIndex, keepingDrop.run, "ft._dropindexifx",
		"Is FT.DROPINDEX, if the index exists.", keepingDrop.isDone)
	dropIfExists = quietForm(Drop, purgingDrop.run, "ft._dropifx", "Is FT.DROP, if the index exists.", purgingDrop.isDone)
)

// dropSyntax says whether a command deletes the keys of the index by default, and which option reverses that.
type dropSyntax struct {
	purge  bool
	option string
}

var keepingDrop, purgingDrop = dropSyntax{false, "DD"}, dropSyntax{true, "KEEPDOCS"}

// purges parses the options after the index name, and reports whether the index's keys are to be deleted.
func (s dropSyntax) purges(options []string) (bool, error) {
	switch {
	case len(options) > 1:
		return false, errUnexpected(options[1])
	case len(options) == 0, options[0] == "": // Some client libraries send an empty string in place of no option.
		return s.purge, nil
	case strings.EqualFold(options[0], s.option):
		return !s.purge, nil
	case strings.EqualFold(options[0], "_FORCEKEEPDOCS"):
		// A primary sends this option, and replicates the deletions separately.
		return false, nil
	}
	return false, errUnexpected(options[0])
}

func (s dropSyntax) isDone(ch *change) bool {
	_, err := s.purges(ch.args[1:])
	return err == nil && ch.m.Find(ch.db, ch.args[0]) == nil
}

func (s dropSyntax) run(ch *change) error {
	purge, err := s.purges(ch.args[1:])
	if err != nil {
		return err
	}
	name, ix := ch.args[0], ch.m.Find(ch.db, ch.args[0])
	if ch.purging != nil && ix != ch.purging {
		return errPurgeInterrupted
	}
	if ix != nil {
		name = ix.Schema.Name
	}
	if purge && ix != nil {
		if done, err := ch.purge(ix); !done {
			return err
		}
	}
	dropped, err := ch.m.dropHere(ch.c, name)
	if err != nil {
		return err
	}
	return ch.announce(notice{
		name: name, changed: dropped || ch.c.Client.Replays, unchanged: ch.m.errNothingToDrop(name, ch.db),
		older: ch.dropOnOlder(name, ix),
	})
}

// dropOnOlder returns the commands that drop the index on an older node, which does not version its index definitions
// (see search.Version). That node's index of the same name may have other prefixes. So unless the client may write
// every key, the drop is preceded by an FT._SHARD INFO, which fails if that node's definition is not the one dropped
// here.
func (ch *change) dropOnOlder(name string, ix *search.Index) [][]string {
	drop := []string{shardCommand, "DROP", name}
	switch {
	case mayWriteAll(ch.c):
		return [][]string{drop}
	case ix != nil:
		return [][]string{{shardCommand, "INFO", name, definitionChecksum(ix.Schema)}, drop}
	}
	return [][]string{}
}

// dropHere removes an index from this node, and reports whether there was one.
func (m *module) dropHere(c *engine.Call, name string) (dropped bool, err error) {
	ix := m.Named(c.Client.DB, name)
	if ix == nil {
		if c.Client.Replays && m.ReplayStamp(c.Client.DB, name) {
			recordChange(c, shardCommand, "DROP", name)
		} else if c.Client.Replays {
			m.applyNote(name)
		}
		return false, nil
	}
	if err := permit(c, ix.Schema.Prefixes, command.Update); err != nil {
		return false, err
	}
	m.remove(c, ix)
	m.stampNow(c, search.IndexSubject(ix.Schema))
	return true, nil
}

// remove drops an index with its aliases and synonyms.
func (m *module) remove(c *engine.Call, ix *search.Index) {
	subjects := []search.Subject{search.SynonymsSubject(ix.Schema.Name)}
	for _, alias := range m.Aliases(ix) {
		subjects = append(subjects, search.AliasSubject(alias))
	}
	var ended []search.Version
	for _, s := range subjects {
		if v, _ := m.Version(c.Client.DB, s); !v.IsTombstone() {
			ended = append(ended, v.Tombstone())
		}
	}
	m.Drop(ix)
	recordChange(c, "FT.DROPINDEX", ix.Schema.Name)
	for _, v := range ended {
		m.stamp(c, v)
	}
}

package keyrestore

import (
	"context"
	"fmt"

	"valkey/cli/dumps"
	"valkey/internal/slot"
	"valkey/store/rdb"
)

// ErrPartial returns the error for a dump of some keys that is used as if it had all.
func ErrPartial(name string) error {
	return fmt.Errorf("%s holds only some keys, so all others would be lost: restore it with --keys '*' or another "+
		"pattern, and without --delete-extra", name)
}

// openSource returns the backup. In the slots that it owns, a key that it lacks did not exist; about other slots it
// says nothing.
func (j *Job) openSource(ctx context.Context, open func() (*dumps.Backup, error)) (*dumps.Backup, error) {
	s, err := open()
	if err != nil || s.IsFolder() {
		return s, err
	}
	in := s.Parts[0]
	if pattern := in.Head[rdb.AuxPattern]; pattern != "" && pattern == string(j.opts.Selection.pattern) {
		in.Partial = false // The file has every selected key.
	}
	if in.Partial && j.opts.DeleteExtra && in.Head[rdb.AuxDeleted] == "" {
		return nil, ErrPartial(in.Name)
	}
	if len(j.targets) > 1 || in.Head[rdb.AuxSlotMap] != "" { // Otherwise slots play no part.
		if err := s.Scan(ctx); err != nil {
			return nil, err
		}
	}
	switch {
	case in.Partial:
		s.Owned = slot.Set{}
	case len(j.targets) > 1 && !in.HasMap:
		// The file may be of one node, and does not say which slots that had.
		for _, t := range j.targets {
			if !in.Filled.Meets(&t.slots) {
				s.Owned = *s.Owned.Without(&t.slots)
				j.ui.Caveat("the file has no key of the slots of %s, whose keys stay as they are", t.Node)
			}
		}
	}
	return s, nil
}

// eachSelected calls visit once for each selected key of the source.
func (j *Job) eachSelected(ctx context.Context, visit func(*rdb.Item) error) error {
	for _, d := range j.Source.Parts {
		wanted := func(db int, key []byte) bool { return j.opts.Selection.has(db, key) && j.Source.Counts(d, db, key) }
		x := rdb.Extraction{Kinds: j.scale.Kinds(), Wanted: wanted, Visit: visit}
		if err := extract(ctx, j.ui, d.File, d.Partial, x); err != nil {
			return err
		}
	}
	return nil
}

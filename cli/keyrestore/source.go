package keyrestore

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"valkey/cli/dumps"
	"valkey/internal/glob"
	"valkey/internal/slot"
	"valkey/store/rdb"
)

// Selection is the keys that --keys and --database choose.
type Selection struct {
	// pattern is nil for every key.
	pattern []byte
	db      int
	oneDB   bool
}

// SetPattern takes the value of --keys.
func (s *Selection) SetPattern(value string) error {
	if value == "" || s.pattern != nil {
		return errors.New("--keys takes one pattern, such as 'session:*'")
	}
	s.pattern = []byte(value)
	return nil
}

// SetDatabase takes the value of --database.
func (s *Selection) SetDatabase(value string) (err error) {
	if s.db, err = strconv.Atoi(value); err != nil || s.db < 0 || s.oneDB {
		return errors.New("--database takes the number of one database")
	}
	s.oneDB = true
	return nil
}

// Given reports whether either option has been set.
func (s *Selection) Given() bool { return s.pattern != nil || s.oneDB }

func (s *Selection) hasDB(db int) bool { return !s.oneDB || db == s.db }

// has matches as SCAN does, for which * includes the empty key.
func (s *Selection) has(db int, key []byte) bool {
	return s.hasDB(db) && (s.pattern == nil || string(s.pattern) == "*" || glob.Match(s.pattern, key))
}

func (s Selection) String() string {
	text := "the keys"
	if s.pattern != nil {
		text += fmt.Sprintf(" %q", s.pattern)
	}
	if s.oneDB {
		text += fmt.Sprintf(" in database %d", s.db)
	}
	return text
}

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

package tasks

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"valkey/cli/dumps"
	"valkey/internal/glob"
	"valkey/internal/slot"
	"valkey/store/rdb"
)

// selection is the keys that --keys and --database choose.
type selection struct {
	// pattern is nil for every key.
	pattern []byte
	db      int
	oneDB   bool
}

func (s *selection) SetPattern(value string) error {
	if value == "" || s.pattern != nil {
		return errors.New("--keys takes one pattern, such as 'session:*'")
	}
	s.pattern = []byte(value)
	return nil
}

func (s *selection) SetDatabase(value string) (err error) {
	if s.db, err = strconv.Atoi(value); err != nil || s.db < 0 || s.oneDB {
		return errors.New("--database takes the number of one database")
	}
	s.oneDB = true
	return nil
}

func (s *selection) given() bool { return s.pattern != nil || s.oneDB }

func (s *selection) hasDB(db int) bool { return !s.oneDB || db == s.db }

// has matches as SCAN does, for which * includes the empty key.
func (s *selection) has(db int, key []byte) bool {
	return s.hasDB(db) && (s.pattern == nil || string(s.pattern) == "*" || glob.Match(s.pattern, key))
}

func (s selection) String() string {
	text := "the keys"
	if s.pattern != nil {
		text += fmt.Sprintf(" %q", s.pattern)
	}
	if s.oneDB {
		text += fmt.Sprintf(" in database %d", s.db)
	}
	return text
}

func errPartial(name string) error {
	return fmt.Errorf("%s holds only some keys, so all others would be lost: restore it with --keys '*' or another "+
		"pattern, and without --delete-extra", name)
}

func (k *keyRestore) openSource(ctx context.Context, name string) (s *dumps.Backup, err error) {
	if k.opts.fromSetAside {
		s, err = k.openKept(ctx, name)
	} else {
		s, err = k.files.OpenBackup(ctx, name, k.scratch)
	}
	if err != nil || s.IsFolder() {
		return s, err
	}
	in := s.Parts[0]
	if pattern := in.Head[rdb.AuxPattern]; pattern != "" && pattern == string(k.opts.selection.pattern) {
		in.Partial = false // The file has every selected key.
	}
	if in.Partial && k.opts.deleteExtra && in.Head[rdb.AuxDeleted] == "" {
		return nil, errPartial(in.Name)
	}
	if len(k.targets) > 1 || in.Head[rdb.AuxSlotMap] != "" { // Otherwise slots play no part.
		if err := s.Scan(ctx); err != nil {
			return nil, err
		}
	}
	switch {
	case in.Partial:
		s.Owned = slot.Set{}
	case len(k.targets) > 1 && !in.HasMap:
		// The file may be of one node, and does not say which slots that had.
		for _, t := range k.targets {
			if !in.Filled.Meets(&t.slots) {
				s.Owned = *s.Owned.Without(&t.slots)
				k.ui.Caveat("the file has no key of the slots of %s, whose keys stay as they are", t.Node)
			}
		}
	}
	return s, nil
}

// openKept makes a dump of a set-aside item, which lasts only as an open file.
func (k *keyRestore) openKept(ctx context.Context, name string) (_ *dumps.Backup, err error) {
	d := &keptDump{runner: k.runner, destination: filepath.Join(k.scratch, "dump.rdb")}
	if d.item, err = findKeptItem(k.runner, name); err != nil {
		return nil, err
	}
	form := d.item.Row["form"]
	if d.salvager, err = findSalvager(); err != nil && form != "dump" {
		return nil, err
	}
	defer d.dropScratch()
	if err = d.download(ctx); err == nil && form != "dump" {
		err = d.salvage(ctx)
	}
	if err != nil {
		return nil, err
	}
	in, err := k.files.OpenInput(ctx, d.made, k.scratch)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.item.id(), err)
	}
	in.Name = d.item.id()
	in.Partial = in.Partial || form == "tail"
	if kept, err := time.Parse(time.RFC3339, d.item.Row["time"]); err == nil && form != "dump" {
		in.Head["ctime"] = strconv.FormatInt(kept.Unix(), 10) // The dump itself has only just been made.
	}
	return k.files.BackupOf(in, k.scratch), nil
}

// eachSelected calls visit once for each selected key of the source.
func (k *keyRestore) eachSelected(ctx context.Context, visit func(*rdb.Item) error) error {
	for _, d := range k.source.Parts {
		wanted := func(db int, key []byte) bool { return k.opts.selection.has(db, key) && k.source.Counts(d, db, key) }
		x := rdb.Extraction{Kinds: k.scale.Kinds(), Wanted: wanted, Visit: visit}
		if err := extract(ctx, k.ui, d.File, d.Partial, x); err != nil {
			return err
		}
	}
	return nil
}

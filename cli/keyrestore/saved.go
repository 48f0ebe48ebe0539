package keyrestore

import (
	"bytes"
	"context"
	"io"
	"strconv"

	"valkey/cli/dumps"
	"valkey/cli/report"
	"valkey/store"
	"valkey/store/rdb"
)

// auxWithdrawn names an auxiliary field between keys. It holds the rdb.Item.End of an earlier key, which was saved but
// not overwritten because a client had changed it. The newer value may follow. Only a killed task leaves such fields.
const auxWithdrawn = "withdrawn-key"

// savedKeys is the dump of the values that a restore of some keys replaces. It appears with its first key, and is
// complete at every moment from then on.
type savedKeys struct {
	ui *report.Console
	// name is "" with --no-save.
	name string
	// began is the Unix time of the task's start. Like the time of any dump, it is by a server's clock.
	began int64

	file      *dumps.Draft
	out       *rdb.Growing
	withdrawn bool
}

func (s *savedKeys) begin() (err error) {
	if s.file, err = dumps.NewDraft(s.name); err != nil {
		return err
	}
	s.out = rdb.NewGrowing(s.file)
	s.out.Aux("ctime", strconv.FormatInt(s.began, 10))
	s.out.Aux(rdb.AuxPartial, "1")
	return nil
}

// add returns when the old values of changes are durable.
func (s *savedKeys) add(db int, changes []keyChange) (err error) {
	added := false
	for i := range changes {
		c := &changes[i]
		if s.name == "" || !c.old.exists() {
			continue
		}
		if s.file == nil {
			if err := s.begin(); err != nil {
				return err
			}
		}
		if c.savedAt, err = s.out.Key(db, c.key, c.old.payload, c.old.expireAt); err != nil {
			return err
		}
		added = true
	}
	if !added {
		return nil
	}
	if err := s.out.Commit(); err != nil {
		s.withdrawn = false // The file must not be written again.
		return err
	}
	if s.file.Installed {
		return nil
	}
	return s.file.Install()
}

// withdraw takes back the saved values of changes that were not made.
func (s *savedKeys) withdraw(changes []keyChange) {
	for i := range changes {
		if c := &changes[i]; c.savedAt != 0 {
			s.out.Aux(auxWithdrawn, strconv.FormatInt(c.savedAt, 10))
			c.savedAt = 0
			s.withdrawn = true
		}
	}
}

// finish closes the dump. It first rewrites it without the withdrawn values, as a server loads no file that has a key
// twice.
func (s *savedKeys) finish(kinds *store.Kinds) error {
	defer s.file.Drop()
	if !s.withdrawn {
		return nil
	}
	if err := s.out.Commit(); err != nil {
		return err
	}
	clean := savedKeys{name: s.name, began: s.began}
	if err := clean.begin(); err != nil {
		return err
	}
	defer clean.file.Drop()
	err := extract(context.Background(), s.ui, s.file, true, rdb.Extraction{
		Kinds: kinds, Wanted: func(int, []byte) bool { return true },
		Visit: func(it *rdb.Item) error {
			if _, err := clean.out.Key(it.DB, it.Key, it.Payload, it.ExpireAt); err != nil || clean.out.Pending() < batchBytes {
				return err
			}
			return clean.out.Commit()
		},
	})
	if err != nil {
		return err
	}
	if err := clean.out.Commit(); err != nil {
		return err
	}
	return clean.file.Install()
}

// WhereSaved returns a sentence that names the dump of replaced values, with a leading space, or "" if there is none.
func (j *Job) WhereSaved() string {
	if j.former.file == nil || !j.former.file.Installed {
		return ""
	}
	return " The replaced values are in " + j.former.name + "."
}

// extract is like rdb.Extract, but delivers only keys. From a partial dump it omits those that were withdrawn, and
// delivers those that it lists as deleted without a payload.
func extract(ctx context.Context, ui *report.Console, file io.ReaderAt, partial bool, x rdb.Extraction) error {
	withdrawn, visit, wanted := map[int64]bool{}, x.Visit, x.Wanted
	x.Visit = func(it *rdb.Item) error {
		switch {
		case it.Kind == rdb.ItemKey && !withdrawn[it.End]:
			return visit(it)
		case string(it.Name) == rdb.AuxDeleted:
			number, key, _ := bytes.Cut(it.Text, []byte(" "))
			db, err := strconv.Atoi(string(number))
			if err != nil || !x.Wanted(db, key) {
				return err
			}
			return visit(&rdb.Item{Kind: rdb.ItemKey, DB: db, Key: key, ExpireAt: store.NoExpire})
		case string(it.Name) == auxWithdrawn:
			end, err := strconv.ParseInt(string(it.Text), 10, 64)
			withdrawn[end] = true
			return err
		}
		return nil
	}
	if partial {
		x.Wanted = func(int, []byte) bool { return false }
		if err := rdb.Extract(dumps.Whole(file), x); err != nil {
			return err
		}
		x.Wanted = wanted
	}
	return rdb.Extract(ui.Meter(ctx, dumps.Whole(file), "read"), x)
}

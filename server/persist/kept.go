package persist

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/vfs"
	"valkey/server/engine"
	"valkey/server/repl"
	"valkey/server/setaside"
	rule "valkey/server/setaside/core"
)

// This file tracks the data that the server has set aside on disk instead of destroying it. Items are added by
// setaside.go before a full sync, and by unloaded.go at startup.

// keptState is what the server knows about its set-aside data. The engine lock guards it.
type keptState struct {
	// wasStrict is true if strict mode is on, or has ever been on in this directory.
	wasStrict bool
	// damaged is true if the data came from a damaged AOF. It stays true until the data is replaced, even if the
	// replication id changes.
	damaged bool

	// items lists the data that has been set aside, as of the last call of ListKept.
	items []setaside.Item
	// watching is true once a goroutine lists the items periodically, to notice any that an operator deletes by hand.
	watching bool
	last     keptCopy

	failures int64
	// obstacle is set when a full sync is refused because the current data cannot be set aside, and says why it cannot.
	// refused is the data's replication position at that time.
	obstacle rule.Obstacle
	refused  repl.Span
}

// keptCopy describes the latest set-aside item, so that a retried full sync does not set the same data aside twice.
type keptCopy struct {
	at        repl.Span
	tailBytes int64
	name      string
}

// relistEvery is how often the folder of set-aside data is reread, so that INFO notices what an operator deletes by
// hand.
const relistEvery = 5 * time.Second

// KeptFolder returns the folder that holds the set-aside data. It implements persistence.Kept.
func (s *server) KeptFolder() setaside.Folder {
	return setaside.Folder{FS: s.fs, Dir: shell.PathInDir(s.config, ".")}
}

// setsAside reports whether this server saves a copy of data that it is about to lose, according to the set-aside
// directive. Under auto it does so if it has ever been in strict mode. Earlier releases wrote no marker file for that,
// so an in-sync set without members, which records the end of strict mode in the data, counts as proof too.
func (s *server) setsAside() bool {
	if s.config.SetAside != configs.SetAsideAuto {
		return s.config.SetAside == configs.SetAsideYes
	}
	return s.insists() || s.history.RecordText() != "" && len(s.history.Record().Members) == 0
}

// insists reports whether the server refuses a full sync or a start, rather than lose data that it cannot set aside.
func (s *server) insists() bool {
	return s.kept.wasStrict && s.config.SetAside != configs.SetAsideNo
}

// findKept runs at startup. It reads the strict-mode marker and the set-aside items that earlier processes have left,
// and removes unfinished items. It takes the engine lock itself.
func (s *Storage) findKept() {
	var folder setaside.Folder
	s.Hold(func() { folder = s.KeptFolder() })
	if err := folder.Sweep(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot remove what a crash has left in the folder set-aside")
	}
	marked := folder.WasStrict()
	s.Hold(func() { s.kept.wasStrict = s.kept.wasStrict || marked })
	if items, _ := s.ListKept(); len(items) > 0 {
		s.log.Warn().Int("items", len(items)).Str("latest", items[len(items)-1].Path).
			Msg("Data that was set aside waits for an operator; see valkey-cli set-aside list")
	}
}

// NoteStrict records that strict mode has been switched on, both in memory and in a marker file for later starts.
func (s *Storage) NoteStrict() {
	s.kept.wasStrict = true
	if err := s.KeptFolder().MarkStrict(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot note that strict mode is on. If you switch it off, set set-aside yes")
	}
}

// ListKept rereads the folder of set-aside data, and caches the list for INFO. It implements persistence.Kept.
func (s *Storage) ListKept() ([]setaside.Item, error) {
	var folder setaside.Folder
	s.Hold(func() { folder = s.KeptFolder() })
	items, err := folder.List()
	s.Hold(func() {
		s.kept.items = items
		if len(items) > 0 && !s.kept.watching {
			s.kept.watching = true
			s.engine.Workers.Go(s.watchKept)
		}
	})
	return items, err
}

// watchKept periodically refreshes the list of data that has been set aside (saved before it was replaced), until the
// server stops.
func (s *Storage) watchKept(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(relistEvery):
			_, _ = s.ListKept() // SETASIDE LIST shows the error to an operator who asks.
		}
	}
}

// keptState returns the INFO fields about set-aside data. The reason for refusing a full sync (Obstacle) is shown only
// while the server is a replica and still has the data that it refused to give up.
func (s *Storage) keptState() engine.SetAsideState {
	k := &s.kept
	state := engine.SetAsideState{Items: int64(len(k.items)), Failures: k.failures}
	for _, it := range k.items {
		state.Bytes += it.Bytes()
		state.Latest, state.LatestWhy = it.Name, it.Reason.Text()
	}
	if s.isReplica() && k.refused == s.standing() {
		state.Obstacle = string(k.obstacle)
	}
	return state
}

// standing returns the current replication id and offset, which change whenever the data does.
func (s *server) standing() repl.Span { return repl.Span{ID: s.history.ID(), End: s.history.Offset()} }

// room returns the folder in which data is kept instead of being destroyed, with its usage, its limits and the free
// disk space. The caller must not hold the engine lock.
func (s *Storage) room() (folder setaside.Folder, room rule.Room) {
	items, _ := s.ListKept() // If the folder cannot be listed, adding an item will fail too, and report the error.
	s.Hold(func() {
		folder = s.KeptFolder()
		room = rule.Room{Items: int64(len(items)), ItemsMax: s.config.SetAsideMaxItems, BytesMax: s.config.SetAsideMaxBytes}
	})
	for _, it := range items {
		room.Bytes += it.Bytes()
	}
	room.Free, room.Total, _ = vfs.Space(s.fs, folder.Dir) // Both are 0 if the file system does not tell.
	return folder, room
}

// fits returns the rule.Obstacle that prevents a new set-aside item of the given size, or nil if it fits. linked means
// that the item consists of hard links.
func fits(room rule.Room, bytes int64, linked bool) error {
	if allowed, limit := room.Allowance(linked); bytes > allowed || allowed == 0 {
		return limit
	}
	return nil
}

// announceKept logs that data has been set aside on disk under name, and refreshes the list of such data for INFO. It
// takes the engine lock itself.
func (s *Storage) announceKept(name string, note setaside.Note) {
	_, _ = s.ListKept() // SETASIDE LIST shows the error to an operator who asks.
	s.log.Error().Str("item", setaside.FolderName+"/"+name).Str("reason", string(note.Reason)).
		Str("form", string(note.Form)).Str("position", note.Position).
		Msg("Data that may hold acknowledged writes is set aside; see valkey-cli set-aside list")
}

// keepRemedy is what an operator can do about data that cannot be set aside.
const keepRemedy = "Free disk space, delete an item of the folder set-aside or raise the limit; set-aside no gives " +
	"the data up"

// notKept handles a failure to set data aside (to save a copy before it is replaced). It returns nil if the data is to
// be destroyed anyway, as in Valkey, and otherwise an error that wraps a rule.Obstacle. It takes the engine lock
// itself.
func (s *Storage) notKept(cause error) (err error) {
	obstacle, _ := errors.AsType[rule.Obstacle](cause)
	if obstacle == "" {
		if errors.Is(cause, syscall.ENOSPC) || errors.Is(cause, syscall.EDQUOT) {
			obstacle = rule.DiskSpace
		}
		obstacle = cmp.Or(obstacle, rule.DiskError)
		cause = fmt.Errorf("%w: %w", obstacle, cause)
	}
	s.Hold(func() {
		if !s.insists() {
			s.kept.failures++
			s.log.Error().Err(cause).Msg("Data that may hold acknowledged writes cannot be set aside, and is given up")
			return
		}
		s.kept.obstacle, s.kept.refused = obstacle, s.standing()
		s.log.Error().Err(cause).Msg("Data that may hold acknowledged writes cannot be set aside, so it stays. " + keepRemedy)
		err = fmt.Errorf("the present data cannot be set aside: %w", cause)
	})
	return err
}

package persist

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"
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
// setaside.go before a full sync, and by unloaded.go for files that were not loaded.

// setAsideState is what the server knows about its set-aside data. The engine lock guards it.
type setAsideState struct {
	// wasStrict is true if strict mode is on, or has ever been on in this directory.
	wasStrict bool
	// known is true once findSetAside has looked for the marker of strict mode.
	known bool
	// damaged is true if the data came from a damaged AOF. It stays true until the data is replaced, even if the
	// replication id changes.
	damaged bool

	// last is the item that the latest full sync has made, and newer the one that keepNewerDump has.
	last, newer setAsideCopy

	// failures counts how often data was given up. It does not need the engine lock.
	failures atomic.Int64
	// obstacle is set when a full sync is refused because the current data cannot be set aside, and says why it cannot.
	// refused is the data's replication position at that time.
	obstacle rule.Obstacle
	refused  repl.Span
}

// setAsideCopy describes a set-aside item, and the position of its data.
type setAsideCopy struct {
	at repl.Span
	// tailBytes is 0 if the item has all data.
	tailBytes int
	name      string
}

// relistEvery is how often the kept files are rescanned, to detect low disk space and files deleted by hand.
const relistEvery = 5 * time.Second

// retrimEvery takes the place of relistEvery after a failure.
const retrimEvery = time.Minute

// SetAsideFolder returns the folder that holds the set-aside data. It implements persistence.SetAsideFiles.
func (s *server) SetAsideFolder() setaside.Folder {
	s.instructKeeper()
	return s.keeper.Folder()
}

// instructKeeper passes the present configuration to the keeper, which works without the engine lock.
func (s *server) instructKeeper() {
	c := s.config
	s.keeper.SetPolicy(setaside.Policy{
		Dir: shell.PathInDir(c, "."), LogFolder: shell.PathInDir(c, c.Appenddirname),
		ItemsMax: c.SetAsideMaxItems, BytesMax: c.SetAsideMaxBytes, KeptMax: c.KeptMaxBytes,
		Past: time.Duration(c.AofKeepReplacedSeconds) * time.Second, Insists: !s.setAside.known || s.setAside.wasStrict,
	})
}

// freeSpace returns how many bytes the server can write to folder. It does not need the engine lock.
func (s *server) freeSpace(folder string) (bytes int64, known bool) {
	bytes, _, known = vfs.Space(s.fs, folder)
	if yields := s.keeper.Usage().RewrittenBytes; yields > 0 && vfs.SameDisk(s.fs, folder, s.keeper.Policy().LogFolder) {
		bytes += yields
	}
	return bytes, known
}

// Dispensable returns how many bytes of replaced AOFs the server would delete for a write that finds the disk full.
func (s *Storage) Dispensable() int64 { return s.keeper.Usage().RewrittenBytes }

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
	return s.setAside.wasStrict && s.config.SetAside != configs.SetAsideNo
}

// findSetAside runs at startup. It reads the strict-mode marker and the set-aside items that earlier processes have
// left, and removes unfinished items. It takes the engine lock itself.
func (s *Storage) findSetAside() {
	var folder setaside.Folder
	s.Hold(func() { folder = s.SetAsideFolder() })
	if err := folder.Sweep(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot remove what a crash has left in the folder set-aside")
	}
	marked := folder.WasStrict()
	s.Hold(func() {
		s.setAside.wasStrict = s.setAside.wasStrict || marked
		s.setAside.known = true
		s.instructKeeper()
	})
	if items, _ := s.ListSetAside(); len(items) > 0 {
		s.log.Warn().Int("items", len(items)).Str("latest", items[len(items)-1].Path).
			Msg("Data that was set aside waits for an operator; see valkey-cli set-aside list")
	}
}

// NoteStrict records that strict mode has been switched on, both in memory and in a marker file for later starts.
func (s *Storage) NoteStrict() {
	s.setAside.wasStrict = true
	if err := s.SetAsideFolder().MarkStrict(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot note that strict mode is on. If you switch it off, set set-aside yes")
	}
}

// ListSetAside rereads the folder of set-aside data, and caches the list for INFO. It implements
// persistence.SetAsideFiles.
func (s *Storage) ListSetAside() ([]setaside.Item, error) {
	items, err := s.keeper.List()
	if len(items) > 0 {
		s.wakeKeepLog()
	}
	return items, err
}

// tendSetAside holds the kept files within their limits, and measures them for INFO. The returned channel fires when it
// should run again, and is nil if nothing is kept.
func (s *Storage) tendSetAside() <-chan time.Time {
	s.appending.files.Lock()
	defer s.appending.files.Unlock()
	s.Hold(s.instructKeeper)
	s.dropOvertakenDump()
	logs, err := s.keeper.Trim(time.Now())
	s.measurePast()
	switch {
	case err != nil:
		s.log.Warn().Err(err).Msg("Cannot remove replaced AOF files")
		return time.After(retrimEvery)
	case len(logs) > 0:
		return time.After(min(time.Until(s.keeper.Policy().Due(logs[0])), relistEvery))
	case len(s.keeper.Usage().Items) > 0:
		return time.After(relistEvery)
	}
	return nil
}

// yielded reports an item that was deleted for the sake of disk space. It does not need the engine lock.
func (s *server) yielded(it setaside.Item) {
	log := s.log.With().Str("item", it.Name).Int64("bytes", it.Bytes()).Logger()
	switch it.Reason {
	case rule.Rewritten:
		log.Info().Msg("A replaced AOF is deleted early, for disk space or kept-max-bytes")
	case rule.Restored:
		log.Warn().Msg("The AOF from before a restore is deleted early, for disk space or kept-max-bytes")
	default:
		s.setAside.failures.Add(1)
		log.Error().Msg("The disk is full, so data that was set aside is given up")
	}
}

// reportSetAside returns the INFO fields about set-aside data. The reason for refusing a full sync (Obstacle) is shown
// only while the server is a replica and still has the data that it refused to give up.
func (s *Storage) reportSetAside() engine.SetAsideState {
	k, items := &s.setAside, s.keeper.Usage().Items
	state := engine.SetAsideState{Items: int64(len(items)), Failures: k.failures.Load()}
	for _, it := range items {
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

// fits returns the rule.Obstacle that prevents a new set-aside item of the given size, or nil if it fits. linked means
// that the item consists of hard links.
func fits(room rule.Room, bytes int64, linked bool) error {
	if allowed, limit := room.Allowance(linked); bytes > allowed || allowed == 0 {
		return limit
	}
	return nil
}

// addSetAside makes a set-aside item, whose folder fill populates, and logs that. It does not need the engine lock.
func (s *Storage) addSetAside(note setaside.Note, fill func(folder string) error) (name string, err error) {
	if name, err = s.keeper.Folder().Add(note, fill); err != nil {
		return "", err
	}
	_, _ = s.ListSetAside() // SETASIDE LIST shows the error to an operator who asks.
	s.log.Error().Str("item", setaside.FolderName+"/"+name).Str("reason", string(note.Reason)).
		Str("form", string(note.Form)).Str("position", note.Position).
		Msg("Data that may hold acknowledged writes is set aside; see valkey-cli set-aside list")
	return name, nil
}

// giveUp reports that data is destroyed because it cannot be set aside. It does not need the engine lock.
func (s *server) giveUp(cause error) {
	s.setAside.failures.Add(1)
	s.log.Error().Err(cause).Msg("Data that may hold acknowledged writes cannot be set aside, and is given up")
}

// keepRemedy is what an operator can do about data that cannot be set aside.
const keepRemedy = "Free disk space, delete an item of the folder set-aside or raise the limit; set-aside no gives " +
	"the data up"

// cannotSetAside handles a failure to set data aside. It returns nil if the data is to be destroyed anyway, as in
// Valkey, and otherwise an error that wraps a rule.Obstacle. It takes the engine lock itself. A nil cause is no
// failure.
func (s *Storage) cannotSetAside(cause error) (err error) {
	if cause == nil {
		return nil
	}
	obstacle, _ := errors.AsType[rule.Obstacle](cause)
	if obstacle == "" {
		if vfs.IsFull(cause) {
			obstacle = rule.DiskSpace
		}
		obstacle = cmp.Or(obstacle, rule.DiskError)
		cause = fmt.Errorf("%w: %w", obstacle, cause)
	}
	s.Hold(func() {
		if !s.insists() {
			s.giveUp(cause)
			return
		}
		s.setAside.obstacle, s.setAside.refused = obstacle, s.standing()
		s.log.Error().Err(cause).Msg("Data that may hold acknowledged writes cannot be set aside, so it stays. " + keepRemedy)
		err = fmt.Errorf("the present data cannot be set aside: %w", cause)
	})
	return err
}

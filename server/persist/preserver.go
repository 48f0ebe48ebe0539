package persist

import (
	"cmp"
	"errors"
	"fmt"
	"sync"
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

// preserver sets data aside, and knows what the server has set aside. The engine lock guards the fields from wasStrict
// on.
type preserver struct {
	*server
	// tendSoon has the kept files measured again.
	tendSoon func()
	// adding serializes replacement.setAside, so that only one full sync adds an item at a time.
	adding sync.Mutex
	// addingFiles does the same for keepFiles. Its holder never waits for the engine lock.
	addingFiles sync.Mutex
	dumps       ownDumps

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

// retrimEvery takes the place of relistEvery after a failure, and while history is on but none is kept yet.
const retrimEvery = time.Minute

// SetAsideFolder returns the folder that holds the set-aside data. It implements persistence.SetAsideFiles.
func (p *preserver) SetAsideFolder() setaside.Folder {
	p.instructKeeper()
	return p.keeper.Folder()
}

// instructKeeper passes the present configuration to the keeper, which works without the engine lock.
func (p *preserver) instructKeeper() {
	c := p.config
	p.keeper.SetPolicy(setaside.Policy{
		Dir: shell.PathInDir(c, "."), LogFolder: shell.PathInDir(c, c.Appenddirname), DataFile: p.DataFile(),
		ItemsMax: c.SetAsideMaxItems, BytesMax: c.SetAsideMaxBytes, KeptMax: c.KeptMaxBytes,
		Past: time.Duration(c.AofKeepReplacedSeconds) * time.Second, Insists: !p.known || p.wasStrict,
	})
}

// setsAside reports whether this server saves a copy of data that it is about to lose, according to the set-aside
// directive. Under auto it does so if it has ever been in strict mode. Earlier releases wrote no marker file for that,
// so an in-sync set without members, which records the end of strict mode in the data, counts as proof too.
func (p *preserver) setsAside() bool {
	if p.config.SetAside != configs.SetAsideAuto {
		return p.config.SetAside == configs.SetAsideYes
	}
	return p.insists() || p.history.RecordText() != "" && len(p.history.Record().Members) == 0
}

// insists reports whether the server refuses a full sync or a start, rather than lose data that it cannot set aside.
func (p *preserver) insists() bool {
	return p.wasStrict && p.config.SetAside != configs.SetAsideNo
}

// findSetAside runs at startup. It reads the strict-mode marker and the set-aside items that earlier processes have
// left, and removes unfinished items. It takes the engine lock itself.
func (p *preserver) findSetAside() {
	var folder setaside.Folder
	p.Hold(func() { folder = p.SetAsideFolder() })
	if err := folder.Sweep(); err != nil {
		p.log.Warn().Err(err).Msg("Cannot remove what a crash has left in the folder set-aside")
	}
	marked := folder.WasStrict()
	p.Hold(func() {
		p.wasStrict = p.wasStrict || marked
		p.known = true
		p.instructKeeper()
	})
	if items, _ := p.ListSetAside(); len(items) > 0 {
		p.log.Warn().Int("items", len(items)).Str("latest", items[len(items)-1].Path).
			Msg("Data that was set aside waits for an operator; see valkey-cli set-aside list")
	}
}

// noteStrict records that strict mode has been switched on, both in memory and in a marker file for later starts.
func (p *preserver) noteStrict() {
	p.wasStrict = true
	if err := p.SetAsideFolder().MarkStrict(); err != nil {
		p.log.Warn().Err(err).Msg("Cannot note that strict mode is on. If you switch it off, set set-aside yes")
	}
}

// ListSetAside rereads the folder of set-aside data, and caches the list for INFO. It implements
// persistence.SetAsideFiles.
func (p *preserver) ListSetAside() ([]setaside.Item, error) {
	items, err := p.keeper.List()
	if len(items) > 0 {
		p.tendSoon()
	}
	return items, err
}

// yielded reports an item that was deleted for the sake of disk space. It does not need the engine lock.
func (p *preserver) yielded(it setaside.Item) {
	log := p.log.With().Str("item", it.Name).Int64("bytes", it.Bytes()).Logger()
	switch it.Reason {
	case rule.Rewritten:
		log.Info().Msg("A replaced AOF is deleted early, for disk space or kept-max-bytes")
	case rule.Restored:
		log.Warn().Msg("The AOF from before a restore is deleted early, for disk space or kept-max-bytes")
	default:
		p.failures.Add(1)
		log.Error().Msg("The disk is full, so data that was set aside is given up")
	}
}

// reportSetAside returns the INFO fields about set-aside data. The reason for refusing a full sync (Obstacle) is shown
// only while the server is a replica and still has the data that it refused to give up.
func (p *preserver) reportSetAside() engine.SetAsideState {
	items := p.keeper.Usage().Items
	report := engine.SetAsideState{Items: int64(len(items)), Failures: p.failures.Load()}
	for _, it := range items {
		report.Bytes += it.Bytes()
		report.Latest, report.LatestWhy = it.Name, it.Reason.Text()
	}
	if p.isReplica() && p.refused == p.standing() {
		report.Obstacle = string(p.obstacle)
	}
	return report
}

// fits returns the rule.Obstacle that prevents a new set-aside item of the given size, or nil if it fits. linked means
// that the item consists of hard links.
func fits(room rule.Room, bytes int64, linked bool) error {
	if allowed, limit := room.Allowance(linked); bytes > allowed || allowed == 0 {
		return limit
	}
	return nil
}

// addSetAside makes a set-aside item, whose folder fill populates, and logs that. It does not need the engine lock.
func (p *preserver) addSetAside(note setaside.Note, fill func(folder string) error) (name string, err error) {
	if name, err = p.keeper.Folder().Add(note, fill); err != nil {
		return "", err
	}
	_, _ = p.ListSetAside() // SETASIDE LIST shows the error to an operator who asks.
	p.log.Error().Str("item", setaside.FolderName+"/"+name).Str("reason", string(note.Reason)).
		Str("form", string(note.Form)).Str("position", note.Position).
		Msg("Data that may hold acknowledged writes is set aside; see valkey-cli set-aside list")
	return name, nil
}

// giveUp reports that data is destroyed because it cannot be set aside. It does not need the engine lock.
func (p *preserver) giveUp(cause error) {
	p.failures.Add(1)
	p.log.Error().Err(cause).Msg("Data that may hold acknowledged writes cannot be set aside, and is given up")
}

// keepRemedy is what an operator can do about data that cannot be set aside.
const keepRemedy = "Free disk space, delete an item of the folder set-aside or raise the limit; set-aside no gives " +
	"the data up"

// cannotSetAside handles a failure to set data aside. It returns nil if the data is to be destroyed anyway, as in
// Valkey, and otherwise an error that wraps a rule.Obstacle. It takes the engine lock itself. A nil cause is no
// failure.
func (p *preserver) cannotSetAside(cause error) (err error) {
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
	p.Hold(func() {
		if !p.insists() {
			p.giveUp(cause)
			return
		}
		p.obstacle, p.refused = obstacle, p.standing()
		p.log.Error().Err(cause).Msg("Data that may hold acknowledged writes cannot be set aside, so it stays. " + keepRemedy)
		err = fmt.Errorf("the present data cannot be set aside: %w", cause)
	})
	return err
}

package frontport

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"valkey/frontport/core/discovery"
	"valkey/internal/vfs"
	"valkey/protocol/checkin"
)

// memory keeps the learned fleet over a restart. A goroutine of its own writes, so that no failover waits for a disk.
type memory struct {
	// folders are tried in turn.
	folders []string
	log     zerolog.Logger
	// last is what the follower has last loaded or passed on.
	last memo
	// unwritten has a capacity of 1, and holds the newest memo.
	unwritten chan memo
}

// learning is the content of a file. It is a checkin.Roster with one more field, which release 0.8.0 ignores.
type learning struct {
	checkin.Fleet
	Lookups discovery.Lookups `json:"lookups,omitempty"`
}

// memo is a file's name and content. Without content, there is to be no file.
type memo struct{ file, text string }

// fileFor names the file after the options, since another list may mean another fleet.
func fileFor(name string, seeds []Address) string {
	var list []string
	for _, a := range seeds {
		list = append(list, a.String())
	}
	slices.Sort(list)
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", name, list))
	return fmt.Sprintf("sentinels-%x.json", sum[:8])
}

// HasSameList reports whether both have the same sentinels and name, and so share what has been learned.
func (o *Options) HasSameList(other *Options) bool {
	return fileFor(o.Name, o.Sentinels) == fileFor(other.Name, other.Sentinels)
}

// load returns the content of the newest file of that name, if any. Later calls of keep are for that file.
func (m *memory) load(file string) (learned learning) {
	m.last = memo{file: file}
	path, writtenAt := "", time.Time{}
	for _, folder := range m.folders {
		info, err := os.Stat(filepath.Join(folder, file))
		if err == nil && info.Mode().IsRegular() && isPrivate(info) && info.ModTime().After(writtenAt) {
			path, writtenAt = filepath.Join(folder, file), info.ModTime()
		}
	}
	if path == "" {
		return learning{}
	}
	text, err := vfs.ReadFile(vfs.OS{}, path, checkin.BytesMax)
	m.last.text = string(text)
	if _, ok := checkin.ParseRoster(m.last.text); !ok || json.Unmarshal(text, &learned) != nil {
		m.log.Warn().Err(err).Str("file", path).Msg("The learned sentinels are unreadable; starting from --sentinels")
		return learning{}
	}
	m.log.Info().Str("file", path).Msg("The sentinels that were learned earlier have been read")
	return learned
}

// isPrivate reports whether only this user can have written a file, which decides who gets the password.
func isPrivate(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid() && info.Mode().Perm()&0o002 == 0
}

// keep has the file written, or removed if learned is nil. It never blocks.
func (m *memory) keep(learned *learning) {
	next := memo{file: m.last.file}
	if learned != nil {
		text, _ := json.Marshal(learned) // Strings and booleans always encode.
		next.text = string(text)
	}
	if next == m.last {
		return
	}
	m.last = next
	select {
	case <-m.unwritten:
	default:
	}
	m.unwritten <- next
}

// forget removes the file at once, which works on a full disk too. It waits for the disk, so only a start may call it.
func (m *memory) forget() {
	m.last.text = ""
	if err := m.remove(m.last.file); err != nil {
		m.log.Warn().Err(err).Msg("The file of the former fleet stays; delete it, or a reload will serve that fleet again")
	}
}

func (m *memory) remove(file string) (err error) {
	for _, folder := range m.folders {
		path := filepath.Join(folder, file)
		if _, missing := os.Lstat(path); missing == nil {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}

// run writes until ctx ends. It repeats a failed write, and logs only the first failure of a row.
func (m *memory) run(ctx context.Context) {
	var next memo
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case next = <-m.unwritten:
		case <-again:
		}
		err := m.write(next)
		if err != nil && again == nil {
			m.log.Warn().Err(err).
				Msg("The learned sentinels will not outlast a restart; name a writable folder in STATE_DIRECTORY")
		}
		again = nil
		if err != nil {
			again = time.After(rewriteAfter)
		}
	}
}

func (m *memory) write(next memo) error {
	if next.text == "" {
		_ = m.remove(next.file) // A file that stays is only outdated.
		return nil
	}
	err := errors.New("there is no folder")
	for _, folder := range m.folders {
		if err = writeShared(folder, next); err == nil {
			break
		}
	}
	return err
}

// writeShared replaces a file that other front ports may be replacing too.
func writeShared(folder string, next memo) error {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(folder, next.file+".*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) //nolint:errcheck // After the rename it is gone.
	_, err = f.WriteString(next.text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), filepath.Join(folder, next.file))
}

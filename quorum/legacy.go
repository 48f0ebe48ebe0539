package quorum

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"valkey/internal/vfs"
	"valkey/internal/wake"
)

// A file beside the log lists the members that may still speak WireLegacy. With it, a restart in the middle of an
// upgrade still accepts those members, and a restart after the upgrade does not let their version in again. The list is
// kept outside the log so that the earlier release, which ignores the file, can still read the folder.
//
//	version 1 boot <Meta.Boot of the process that wrote it>
//	"<myid>"
const (
	legacyName    = "legacy-members"
	legacyVersion = 1
	legacyHeader  = "version %d boot %d"
)

func encodeLegacy(boot uint64, ids []string) []byte {
	b := fmt.Appendf(nil, legacyHeader+"\n", legacyVersion, boot)
	for _, id := range ids {
		b = append(strconv.AppendQuote(b, id), '\n')
	}
	return b
}

func decodeLegacy(b []byte) (boot uint64, ids []string, err error) {
	header, rest, _ := strings.Cut(string(b), "\n")
	var version int
	if _, err := fmt.Sscanf(header, legacyHeader, &version, &boot); err != nil || version != legacyVersion {
		return 0, nil, fmt.Errorf("unknown header %.40q", header)
	}
	for line := range strings.Lines(rest) {
		id, err := strconv.Unquote(strings.TrimSuffix(line, "\n"))
		if err != nil {
			return 0, nil, fmt.Errorf("line %.40q: %w", line, err)
		}
		ids = append(ids, id)
	}
	return boot, ids, nil
}

// loadLegacy returns the sorted myids of the members that may speak WireLegacy. If the previous run did not write the
// file, it was an earlier release, so any other member may be one too. An unreadable file counts as an empty list.
func (g *Group) loadLegacy() (ids []string) {
	name := path.Join(g.opts.Dir, legacyName)
	var boot uint64
	b, err := vfs.ReadFile(g.opts.FS, name, legacyBytesMax)
	if err == nil {
		boot, ids, err = decodeLegacy(b)
	}
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		g.opts.Log.Warn().Err(err).Str("file", name).Msg("The list of members of an older version cannot be read, " +
			"and is taken to be empty")
		return nil
	case boot+1 == g.boot:
		return ids
	}
	ids = nil
	for _, m := range g.node.Members(g.now()) {
		if m.ID != g.opts.ID {
			ids = append(ids, m.ID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// saveLegacy writes the current list of members that may still speak the old protocol (WireLegacy) to its file. If that
// fails, keepLegacy tries again.
func (g *Group) saveLegacy() (ok bool) {
	name := path.Join(g.opts.Dir, legacyName)
	err := vfs.Replace(g.opts.FS, name, encodeLegacy(g.boot, g.versions.Load().legacy), 0o600, false)
	if err != nil {
		g.opts.Log.Warn().Err(err).Str("file", name).Msg("The list of members of an older version cannot be written")
		wake.Up(g.legacyUnsaved)
	}
	return err == nil
}

// keepLegacy saves the list of members that may still speak the old protocol (WireLegacy) after every change. It runs
// outside the event loop, until Run ends.
func (l *loop) keepLegacy() {
	for {
		select {
		case <-l.ctx.Done():
			return
		case <-l.g.legacyUnsaved:
		}
		if !l.g.saveLegacy() && !l.pause(tellEvery) {
			return
		}
	}
}

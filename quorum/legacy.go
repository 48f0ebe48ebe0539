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

// A file beside the log lists the members that may still speak WireLegacy, so that a restart in the middle of an
// upgrade keeps them and a restart after it does not let their version in again. It is apart from the log because the
// earlier release, which ignores it, can then still read the folder.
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

// loadLegacy returns the sorted myids of the members that may speak WireLegacy. If the previous start did not write the
// file, it was of an earlier release, and so all other members may. A file that cannot be read admits nobody.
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

// saveLegacy writes the published list. If that fails, keepLegacy tries again.
func (g *Group) saveLegacy() (ok bool) {
	name := path.Join(g.opts.Dir, legacyName)
	err := vfs.Replace(g.opts.FS, name, encodeLegacy(g.boot, g.versions.Load().legacy), 0o600, false)
	if err != nil {
		g.opts.Log.Warn().Err(err).Str("file", name).Msg("The list of members of an older version cannot be written")
		wake.Up(g.legacyUnsaved)
	}
	return err == nil
}

// keepLegacy writes the list after every change, off the loop, until Run ends.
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

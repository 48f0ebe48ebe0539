package configs

import (
	"crypto/sha256"
	"maps"
	"slices"
	"strings"

	"valkey/internal/vfs"
)

// baseline describes a data server's files and running settings when they last agreed: at the start, or after a full
// rewrite. It shows which of the two have changed since.
type baseline struct {
	// files has the digest of each file that was loaded, by its path, with the server's own later changes.
	files map[string]digest
	// patterns are those of the include lines.
	patterns []string
	settings digest
}

type digest [sha256.Size]byte

func digestOf(text string) digest { return sha256.Sum256([]byte(text)) }

// MarkSaved records that a restart would give the running settings and users. A server calls it as it starts.
func (c *Config) MarkSaved() { c.baseline.settings = c.settingsDigest(c.usersToSave()) }

// settingsDigest covers the given user lines, and every running setting except replicaof.
func (c *Config) settingsDigest(users []string) digest {
	var text strings.Builder
	for line := range strings.Lines(c.render("", true, nil)) {
		if !strings.HasPrefix(line, "replicaof ") {
			text.WriteString(line)
		}
	}
	return digestOf(text.String() + strings.Join(users, "\n"))
}

// isEdited reports whether another program has changed or added a file, or made one unreadable.
func (b *baseline) isEdited(fsys vfs.FS) bool {
	now := map[string]digest{}
	b.readInto(now, fsys)
	return !maps.Equal(b.files, now)
}

// readInto adds the present digests that files lacks, also those of new files that match a pattern.
func (b *baseline) readInto(files map[string]digest, fsys vfs.FS) {
	paths := slices.Collect(maps.Keys(b.files))
	for _, pattern := range b.patterns {
		paths = append(paths, matchingFiles(fsys, pattern)...)
	}
	for _, path := range paths {
		if _, done := files[path]; !done {
			files[path] = b.read(fsys, path)
		}
	}
}

// read returns the present digest of a file, which is zero if the file is unreadable.
func (b *baseline) read(fsys vfs.FS, path string) digest {
	if info, err := fsys.Stat(path); err == nil && !info.Mode().IsRegular() {
		return b.files[path] // Reading a pipe again would block.
	}
	data, err := vfs.ReadFile(fsys, path, fileBytesMax)
	if err != nil {
		return digest{}
	}
	text, err := decode(data)
	if err != nil {
		return digest{}
	}
	return digestOf(text)
}

// follow records the server's own change of a file. A file that had been edited before still counts as edited.
func (b *baseline) follow(path, before, after string) {
	if b.files[path] == digestOf(before) {
		b.files[path] = digestOf(after)
	}
}

// reset records that the main file has been written in full. That settles the edits of included files too: a later
// rewrite overrides no more of them than this one has, except by settings that are changed after it.
func (b *baseline) reset(fsys vfs.FS, path, text string) {
	if _, loaded := b.files[path]; loaded {
		now := map[string]digest{path: digestOf(text)}
		b.readInto(now, fsys)
		b.files = now
	}
}

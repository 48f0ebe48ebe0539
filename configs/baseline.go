package configs

import (
	"crypto/sha256"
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
	for _, pattern := range b.patterns {
		for _, path := range matchingFiles(fsys, pattern) {
			if _, loaded := b.files[path]; !loaded {
				return true
			}
		}
	}
	for path, loaded := range b.files {
		if info, err := fsys.Stat(path); err == nil && !info.Mode().IsRegular() {
			continue // Reading a pipe again would block.
		}
		data, err := vfs.ReadFile(fsys, path, fileBytesMax)
		if err != nil {
			return true
		}
		if text, err := decode(data); err != nil || digestOf(text) != loaded {
			return true
		}
	}
	return false
}

// follow records the server's own change of a file. A file that had been edited before still counts as edited.
func (b *baseline) follow(path, before, after string) {
	if b.files[path] == digestOf(before) {
		b.files[path] = digestOf(after)
	}
}

// reset records that a file has been written in full, which leaves no edit in it.
func (b *baseline) reset(path, text string) {
	if _, loaded := b.files[path]; loaded {
		b.files[path] = digestOf(text)
	}
}

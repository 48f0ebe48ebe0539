package persist

import (
	"fmt"
	"hash/fnv"
	"io"
	"sync"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
	rule "valkey/server/setaside/core"
)

// fingerprint identifies a snapshot file by its size and its two ends, which have its time and its checksum. It is
// empty for a file that cannot be read.
type fingerprint string

func fingerprintOf(fsys vfs.FS, name string) fingerprint {
	const endBytes = 1024
	info, err := fsys.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return ""
	}
	f, err := fsys.Open(name)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }() // The file is only read.
	sum := fnv.New64a()
	for _, start := range []int64{0, max(info.Size()-endBytes, 0)} {
		if _, err := io.Copy(sum, io.NewSectionReader(f, start, endBytes)); err != nil {
			return ""
		}
	}
	return fingerprint(fmt.Sprintf("%d-%016x", info.Size(), sum.Sum64()))
}

// ownDumps records the RDB files that a save may replace: those that this process has written, loaded, found to be
// continued by its AOF, or set aside. Any goroutine may use it.
type ownDumps struct {
	mu     sync.Mutex
	byName map[string]fingerprint
}

// claim records what the named file has, or is about to get.
func (o *ownDumps) claim(name string, content fingerprint) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.byName == nil {
		o.byName = map[string]fingerprint{}
	}
	o.byName[name] = content
}

// has ignores the names, since the folder may have been renamed.
func (o *ownDumps) has(content fingerprint) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, claimed := range o.byName {
		if claimed == content {
			return true
		}
	}
	return false
}

// claimDump records that a save may replace the named file as it is now.
func (p *preserver) claimDump(name string) { p.dumps.claim(name, fingerprintOf(p.fs, name)) }

// dumpWarrant returns the warrant for replacing the RDB file by the file temp. It first sets aside a file that is not
// this server's own, such as a backup that was put there, or one that CONFIG SET dir has led to. It never refuses,
// since a failed save would stop all writes. The caller holds the engine lock, but the warrant does not need it.
func (p *preserver) dumpWarrant(temp string) datafile.Warrant {
	p.instructKeeper()
	guards := p.setsAside()
	return func(name string) error {
		if guards && !p.dumps.has(fingerprintOf(p.fs, name)) {
			if _, err := p.keepDump(name, rule.Foreign); err != nil {
				p.giveUp(err)
			}
		}
		p.dumps.claim(name, fingerprintOf(p.fs, temp))
		return nil
	}
}

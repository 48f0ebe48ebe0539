package persist

import (
	"sync"

	"valkey/internal/datafile"
	"valkey/server/aof"
	rule "valkey/server/setaside/core"
)

// ownDumps records the RDB files that a save may replace: those that this process has written, loaded, found to be
// continued by its AOF, or set aside. Any goroutine may use it.
type ownDumps struct {
	mu     sync.Mutex
	byName map[string]aof.Fingerprint
}

// claim records what the named file has, or is about to get.
func (o *ownDumps) claim(name string, content aof.Fingerprint) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.byName == nil {
		o.byName = map[string]aof.Fingerprint{}
	}
	o.byName[name] = content
}

// has ignores the names, since the folder may have been renamed.
func (o *ownDumps) has(content aof.Fingerprint) bool {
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
func (p *preserver) claimDump(name string) { p.dumps.claim(name, aof.FingerprintOf(p.fs, name)) }

// dumpWarrant returns the warrant for replacing the RDB file by the file temp. It first sets aside a file that is not
// this server's own, such as a backup that was put there, or one that CONFIG SET dir has led to. It never refuses,
// since a failed save would stop all writes. The caller holds the engine lock, but the warrant does not need it.
func (p *preserver) dumpWarrant(temp string) datafile.Warrant {
	p.instructKeeper()
	guards := p.setsAside()
	return func(name string) error {
		if guards && !p.dumps.has(aof.FingerprintOf(p.fs, name)) {
			if _, err := p.keepDump(name, rule.Foreign); err != nil {
				p.giveUp(err)
			}
		}
		p.dumps.claim(name, aof.FingerprintOf(p.fs, temp))
		return nil
	}
}

package observe

import (
	"cmp"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// World is what the fleets of one sentinel share: the links, the other sentinels' processes, and the file.
type World struct {
	*env.Env
	Links      map[env.LinkID]*Link
	Sentinels  map[string]*Sentinel // by id
	LevelHeard func()               // is called when a sentinel has said which records it reads

	fileBytes int        // that the lines of all instances may need
	saver     *env.Timer // saves what hellos have shown
	savedAt   time.Duration
}

// NewWorld makes a world without fleets.
func NewWorld(e *env.Env, levelHeard func()) *World {
	w := &World{Env: e, Links: map[env.LinkID]*Link{}, Sentinels: map[string]*Sentinel{}, LevelHeard: levelHeard}
	w.saver = e.NewTimer(func() {
		if w.saver.Due(w.savedAt + savePeriod) {
			w.savedAt = w.Now
			w.Do(env.Save{})
		}
	})
	return w
}

// IsID reports whether a text may be a sentinel's id. All ids have the length of this one's: forty hex digits.
func (w *World) IsID(s string) bool { return len(s) == len(w.ID) && alphanumeric(s) }

// ParseHello reads a hello, and warns if it is malformed.
func (w *World) ParseHello(payload string) (Hello, bool) {
	h, ok := parseHello(payload)
	if !ok {
		w.LogRarely(warning.HelloIgnored.With("it is malformed: " + excerpt(payload)))
	}
	return h, ok
}

func (w *World) open(to endpoint, a ledger.Addr) *Link {
	l := newLink(w.Env, to, a)
	w.Links[l.id] = l
	return l
}

func (w *World) close(l *Link) {
	l.disconnectAll()
	l.timer.Stop()
	delete(w.Links, l.id)
}

// port is the one that this sentinel announces.
func (w *World) port() int { return cmp.Or(w.Global.AnnouncePort, w.Global.Port) }

// announces reports whether this sentinel gives an address as its own.
func (w *World) announces(a ledger.Addr) bool {
	if a.Port != w.port() || w.Global.AnnounceIP != "" {
		return a.Port == w.port() && a.Host == w.Global.AnnounceIP
	}
	for _, l := range w.Links {
		if l.localIP == a.Host {
			return true
		}
	}
	return false
}

// recent reports whether a hello that was heard at a time still counts.
func (w *World) recent(heard time.Duration) bool {
	return heard != 0 && w.Now-heard < helloFresh*w.Timings.PublishPeriod
}

package scripting

import (
	"container/list"
	"crypto/sha1" //nolint:gosec // names scripts, and is the protocol's
	"encoding/hex"

	"valkey/server/lua"
)

// script is a script of EVAL.
type script struct {
	sha   string
	body  string
	main  *lua.Function
	flags flags
	place *list.Element // among those that may be evicted; nil for one that SCRIPT LOAD has brought

	isImported bool // Another server has given the script, and no client of this one has sent it.
}

// cache has the scripts by the SHA-1 of their text. Those that came with EVAL are forgotten when they are too many or
// too large, the one that ran longest ago first: who sends ever new texts must not fill the memory. Clients rely on the
// others.
type cache struct {
	bySHA       map[string]*script
	recent      list.List // of *script, the latest last
	latest      *script   // that was looked up: mostly the next one, too
	bytes       int
	recentBytes int // the share of recent
}

// recentMax is how many scripts of EVAL are kept.
const recentMax = 500

// scriptBytes is what a script costs beside its text and its name.
const scriptBytes = 160

func (s *script) bytes() int { return scriptBytes + len(s.sha) + len(s.body) }

// find finds a script by its name in lower case.
func (k *cache) find(sha []byte) *script {
	s := k.bySHA[string(sha)]
	if s != nil {
		k.latest = s
	}
	return s
}

// findFold finds a script by its name in any case.
func (k *cache) findFold(sha []byte) *script {
	var lower [shaLen]byte
	if len(sha) != shaLen {
		return nil
	}
	if s := k.latest; s != nil && s.sha == string(sha) {
		return s
	}
	for i, ch := range sha {
		if 'A' <= ch && ch <= 'Z' {
			ch += 'a' - 'A'
		}
		lower[i] = ch
	}
	return k.find(lower[:])
}

// findText finds a script by its text, or gives the name that it would have.
func (k *cache) findText(text []byte) (sc *script, name [shaLen]byte) {
	if s := k.latest; s != nil && s.body == string(text) {
		return s, name
	}
	name = nameOf(text)
	return k.find(name[:]), name
}

const shaLen = 2 * sha1.Size

// nameOf is the name of a text.
func nameOf(text []byte) (name [shaLen]byte) {
	sum := sha1.Sum(text) //nolint:gosec // likewise
	hex.Encode(name[:], sum[:])
	return name
}

func (k *cache) add(s *script, evictable bool) (evicted uint64) {
	if evictable {
		for k.recent.Len() >= recentMax {
			k.remove(k.recent.Front().Value.(*script))
			evicted++
		}
		s.place = k.recent.PushBack(s)
		k.recentBytes += s.bytes()
	}
	k.bySHA[s.sha] = s
	k.bytes += s.bytes()
	return evicted
}

func (k *cache) remove(s *script) {
	k.keep(s)
	delete(k.bySHA, s.sha)
	k.bytes -= s.bytes()
	k.latest = nil
}

// keep protects a script from eviction.
func (k *cache) keep(s *script) {
	if s.place != nil {
		k.recent.Remove(s.place)
		k.recentBytes -= s.bytes()
		s.place = nil
	}
}

// used notes that a script has run.
func (k *cache) used(s *script) {
	if s.place != nil {
		k.recent.MoveToBack(s.place)
	}
}

// trim holds the scripts of EVAL to maxmemory-scripts. The one that ran last stays whatever its size, so that an
// EVALSHA can follow its EVAL.
func (s *Scripts) trim() {
	k, limit := &s.cache, s.server.Config.BytesOf(s.server.Config.MaxmemoryScripts)
	for limit > 0 && k.recentBytes > limit && k.recent.Len() > 1 {
		k.remove(k.recent.Front().Value.(*script))
		s.server.Stats.EvictedScripts++
		s.account()
	}
}

// compile makes a script of a text and adds it to the cache.
func (s *Scripts) compile(text []byte, name [shaLen]byte, evictable bool) (*script, error) {
	body := string(text)
	f, code, err := readShebang(body)
	if err != nil {
		return nil, err
	}
	main, err := s.eval.Load("@user_script", code)
	if err != nil {
		return nil, errCompileScript(err)
	}
	sc := &script{sha: string(name[:]), body: body, main: main, flags: f.of(main)}
	s.server.Stats.EvictedScripts += s.cache.add(sc, evictable)
	s.account()
	return sc, nil
}

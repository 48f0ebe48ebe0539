package scripting

import (
	"container/list"
	"crypto/sha1" //nolint:gosec // names scripts, and is the protocol's
	"encoding/hex"

	"valkey/server/lua"
)

// script is a compiled EVAL script in the cache.
type script struct {
	sha   string
	body  string
	main  *lua.Function
	flags flags
	// place is the script's element in cache.recent. It is nil for a script from SCRIPT LOAD, which is never evicted.
	place *list.Element

	// isImported is set if the script came from another server (see Import), and no client of this server has sent it.
	isImported bool
}

// cache holds scripts by the SHA-1 of their text. Scripts that came with EVAL are evicted, least recently run first,
// when there are too many or they take too much memory, so that a client that keeps sending new scripts cannot fill the
// memory. Scripts from SCRIPT LOAD stay, because clients rely on that.
type cache struct {
	bySHA map[string]*script
	// recent lists the evictable scripts as *script, the most recently run last.
	recent list.List
	// latest is the script found by the last lookup. The next lookup is usually for the same script.
	latest *script
	bytes  int
	// recentBytes is the part of bytes that the scripts in recent take.
	recentBytes int
}

// recentMax is how many evictable scripts the cache keeps.
const recentMax = 500

// scriptBytes is the memory overhead of a cached script, besides its text and its SHA-1.
const scriptBytes = 160

func (s *script) bytes() int { return scriptBytes + len(s.sha) + len(s.body) }

// find looks up a script by its SHA-1 in lower-case hex.
func (k *cache) find(sha []byte) *script {
	s := k.bySHA[string(sha)]
	if s != nil {
		k.latest = s
	}
	return s
}

// findFold is like find, but ignores case.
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

// findText looks up a script by its text. If the script is not cached, sc is nil and name is the text's SHA-1.
func (k *cache) findText(text []byte) (sc *script, name [shaLen]byte) {
	if s := k.latest; s != nil && s.body == string(text) {
		return s, name
	}
	name = nameOf(text)
	return k.find(name[:]), name
}

const shaLen = 2 * sha1.Size

// nameOf returns a script's name: the SHA-1 of its text in hex.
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

// trim evicts scripts until the evictable ones fit in maxmemory-scripts. The script that ran last stays whatever its
// size, so that an EVALSHA can follow its EVAL.
func (s *Scripts) trim() {
	k, limit := &s.cache, s.server.Config.BytesOf(s.server.Config.MaxmemoryScripts)
	for limit > 0 && k.recentBytes > limit && k.recent.Len() > 1 {
		k.remove(k.recent.Front().Value.(*script))
		s.server.Stats.EvictedScripts++
		s.account()
	}
}

// compile compiles text and adds the script to the cache under name.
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

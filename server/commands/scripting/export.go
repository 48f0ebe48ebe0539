package scripting

import "slices"

// The words before each script of Export, which say how it came into the cache.
const wordLoaded, wordEvaluated, wordFlushed = "LOADED", "EVALUATED", "FLUSHED"

// Export returns the cached scripts for another server, each as a word and its text. Those of SCRIPT LOAD come first,
// and those that exceed a total of bytesMax are left out.
func (s *Scripts) Export(bytesMax int) (words [][]byte) {
	add := func(how string, sc *script) {
		if sc.bytes() <= bytesMax {
			bytesMax -= sc.bytes()
			words = append(words, []byte(how), []byte(sc.body))
		}
	}
	for _, sc := range s.cache.bySHA {
		if sc.place == nil {
			add(wordLoaded, sc)
		}
	}
	for e := s.cache.recent.Front(); e != nil; e = e.Next() {
		add(wordEvaluated, e.Value.(*script))
	}
	return words
}

// Import adds what another server's Export has returned, or its Watch has reported.
func (s *Scripts) Import(words [][]byte) {
	for pair := range slices.Chunk(words, 2) {
		if string(pair[0]) == wordFlushed {
			s.dropImported()
			continue
		}
		evictable, text := string(pair[0]) != wordLoaded, pair[len(pair)-1]
		if sc, name := s.cache.findText(text); sc == nil {
			if sc, err := s.compile(text, name, evictable); err == nil { // Otherwise its clients get NOSCRIPT.
				sc.isImported = true
			}
		} else if !evictable {
			s.cache.keep(sc)
		}
	}
	s.trim()
}

// dropImported follows the other server's SCRIPT FLUSH. The scripts of this server's own clients stay.
func (s *Scripts) dropImported() {
	for _, sc := range s.cache.bySHA {
		if sc.isImported {
			s.cache.remove(sc)
		}
	}
	s.account()
}

// Watch implements engine.Scripts.
func (s *Scripts) Watch(report func(words [][]byte, isLoad bool)) { s.watcher = report }

// report shows the watcher a client's change to the cache.
func (s *Scripts) report(how string, text []byte) {
	if s.watcher != nil {
		s.watcher([][]byte{[]byte(how), text}, how == wordLoaded)
	}
}

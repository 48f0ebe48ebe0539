package scripting

import "slices"

// The word that precedes each script in Export's result and in reports to the watcher: LOADED for SCRIPT LOAD,
// EVALUATED for EVAL. FLUSHED reports a SCRIPT FLUSH.
const wordLoaded, wordEvaluated, wordFlushed = "LOADED", "EVALUATED", "FLUSHED"

// Export returns the cached scripts for another server, as pairs of wordLoaded or wordEvaluated and the script's text.
// Scripts from SCRIPT LOAD come first, and scripts that would take the total over bytesMax are left out.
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

// Import updates the cache from words, which come from another server's Export or Watch.
func (s *Scripts) Import(words [][]byte) {
	for pair := range slices.Chunk(words, 2) {
		if string(pair[0]) == wordFlushed {
			s.dropImported()
			continue
		}
		evictable, text := string(pair[0]) != wordLoaded, pair[len(pair)-1]
		if sc, name := s.cache.findText(text); sc == nil {
			// A script that fails to compile is skipped, and clients that call it get NOSCRIPT.
			if sc, err := s.compile(text, name, evictable); err == nil {
				sc.isImported = true
			}
		} else if !evictable {
			s.cache.keep(sc)
		}
	}
	s.trim()
}

// Adopt caches the scripts that came with a snapshot. They can be evicted, since it does not say how they were sent.
func (s *Scripts) Adopt(texts [][]byte) {
	for _, text := range texts {
		s.Import([][]byte{[]byte(wordEvaluated), text})
	}
}

// dropImported removes the imported scripts after a SCRIPT FLUSH on the other server. Scripts that this server's
// clients have sent stay.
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

// report passes a client's change of the cache to the watcher, if there is one.
func (s *Scripts) report(how string, text []byte) {
	if s.watcher != nil {
		s.watcher([][]byte{[]byte(how), text}, how == wordLoaded)
	}
}

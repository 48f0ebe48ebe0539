package debug_test

import "testing"

func TestPopulateReusesFlushedMemory(t *testing.T) {
	s := newServer(t)
	s.Do("DEBUG", "POPULATE", "10000", "key", "1000")
	once := s.Engine.Store.Memory().Resident
	s.Engine.Lock()
	// Flush the store directly: after a FLUSHDB command, the end of its batch would start to free the keys.
	s.Engine.Store.DB(0).Flush(true)
	s.Engine.Unlock()
	s.Do("DEBUG", "POPULATE", "10000", "key", "1000")
	if again := s.Engine.Store.Memory().Resident; again > once*5/4 {
		t.Errorf("the same keys take %d bytes, and then %d", once, again)
	}
}

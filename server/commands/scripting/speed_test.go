package scripting_test

import (
	gostrings "strings"
	"testing"

	"valkey/server/engine"
)

// BenchmarkExecute runs scripts and a function as a client does, with the engine around them.
func BenchmarkExecute(b *testing.B) {
	const library = "#!lua name=l\nserver.register_function('f', function(k) return server.call('GET', k[1]) end)"
	for _, t := range []struct{ name, source string }{
		{"return", "return 1"},
		{"call", "return redis.call('GET', KEYS[1])"},
		{"function", ""},
		{"loop", "for i = 1, 5 do redis.call('GET', KEYS[1]) end"},
	} {
		b.Run(t.name, func(b *testing.B) {
			s := newServer(b)
			s.Do("SET", "k", gostrings.Repeat("x", 64))
			words := []string{"FCALL", "f", "1", "k"}
			if t.source == "" {
				s.Do("FUNCTION", "LOAD", library)
			} else {
				words = []string{"EVALSHA", gostrings.Trim(s.Do("SCRIPT", "LOAD", t.source), `"`), "1", "k"}
			}
			argv := make([][]byte, len(words))
			for i, word := range words {
				argv[i] = []byte(word)
			}
			c := s.Client("c1")
			batch := make([]engine.Prepared, 1)
			b.ReportAllocs()
			for b.Loop() {
				batch[0] = engine.Prepared{Client: c, Argv: argv}
				s.Engine.Prepare(batch)
				s.Engine.Execute(&batch[0])
				if c.W.Buf[0] == '-' {
					b.Fatal(string(c.W.Buf))
				}
				c.W.Buf = c.W.Buf[:0]
			}
		})
	}
}

package frontport

import (
	"io"
	"net"
	"slices"
	"testing"

	"github.com/rs/zerolog"

	"valkey/frontend/resp"
)

func TestScoutFindsLostServersAndSparesTheOthers(t *testing.T) {
	words := make(chan int, 10)
	stock := serve(t, func(c net.Conn) {
		v, _ := resp.NewReader(c).Read()
		words <- len(v.Elems)
		_, _ = io.WriteString(c, "+OK\r\n")
	})
	f := &port{options: Options{Log: zerolog.Nop()}, stats: new(stats), follower: new(follower)}
	f.follower.route.Store(new(route))
	s := scout{port: f, paths: map[string]*path{}}
	c := &contact{servers: []string{stock.String(), gone(t).String()}, usesTLS: true}
	s.look(t.Context(), c) // Without a certificate, this visits none.
	c.usesTLS = false
	s.look(t.Context(), c)
	if lost := s.lostServers(); len(lost) > 0 {
		t.Errorf("one failure loses %v", lost)
	}
	c.IsStranded = true
	s.look(t.Context(), c)
	s.look(t.Context(), c)
	if lost := s.lostServers(); !slices.Equal(lost, c.servers[1:]) {
		t.Errorf("%v are lost", lost)
	}
	if len(words) != 2 || <-words != 1 || <-words != 3 {
		t.Error("a server that takes no note is not left with one plain QUIT, and one that tells")
	}
}

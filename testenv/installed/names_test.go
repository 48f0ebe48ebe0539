//go:build dist

package installed

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// nameServer is a cluster's DNS. Like CoreDNS, it repeats an answer, or the lack of one, until its cache expires.
type nameServer struct {
	// records maps the name of each running pod, with its final dot, to its netip.Addr.
	records      sync.Map
	cacheSeconds atomic.Int64
	// cache is used only by the serving goroutine.
	cache map[string]cachedName
}

type cachedName struct {
	// address is the zero Addr if the name did not exist.
	address netip.Addr
	until   time.Time
}

func startNameServer(t *testing.T, at netip.Addr) *nameServer {
	t.Helper()
	conn, err := net.ListenPacket("udp", netip.AddrPortFrom(at, 53).String())
	if err != nil {
		t.Fatal(err)
	}
	s := &nameServer{cache: map[string]cachedName{}}
	s.cacheSeconds.Store(2)
	var running sync.WaitGroup
	running.Go(func() {
		query := make([]byte, 2048)
		for {
			n, from, err := conn.ReadFrom(query)
			if err != nil {
				return
			}
			_, _ = conn.WriteTo(s.answer(query[:n]), from) // The pod may be gone.
		}
	})
	t.Cleanup(func() {
		conn.Close()
		running.Wait()
	})
	return s
}

func (s *nameServer) lookUp(name string) netip.Addr {
	if time.Now().After(s.cache[name].until) {
		record, _ := s.records.Load(name)
		address, _ := record.(netip.Addr)
		s.cache[name] = cachedName{address, time.Now().Add(time.Duration(s.cacheSeconds.Load()) * time.Second)}
	}
	return s.cache[name].address
}

// answer replies to a well-formed query with one question, in the format of RFC 1035.
func (s *nameServer) answer(query []byte) []byte {
	const headerBytes, typeA, noSuchName = 12, 1, 3
	var name strings.Builder
	end := headerBytes
	for ; query[end] != 0; end += 1 + int(query[end]) {
		name.WriteString(string(query[end+1:][:query[end]]) + ".")
	}
	var code, count byte
	var record []byte
	if address := s.lookUp(name.String()); !address.IsValid() {
		code = noSuchName
	} else if query[end+2] == typeA {
		count = 1
		record = append([]byte{0xc0, headerBytes, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4}, address.AsSlice()...)
	}
	header := []byte{query[0], query[1], 0x85, 0x80 | code, 0, 1, 0, count, 0, 0, 0, 0}
	return slices.Concat(header, query[headerBytes:end+5], record)
}

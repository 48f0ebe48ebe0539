package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"valkey/testenv"
)

const (
	// textValueBytes is the length of the values that go over a compressed link.
	textValueBytes = 256
	// textBytes is the length of the text that the values are cut from. It exceeds every codec's window, so that no codec
	// sees a value twice.
	textBytes = 32 << 20
	// textWords is how many distinct words the generated text draws from.
	textWords = 5000
	// linkWaitMax is how long a replica may take to attach, or to catch up.
	linkWaitMax = time.Minute
)

// measureCompression compares replication links that use repl-compression with an uncompressed one. Its rows contain
// the comparison themselves, so it runs only when s is our server.
func measureCompression(o options, s *side, rep int) error {
	if s.path != filepath.Join(o.ours, "valkey-server") {
		return nil
	}
	codecs, text := []string{"no", "lz4", "zstd"}, records()
	loads := []load{{clients: 1, pipeline: 1}, {clients: o.clients, pipeline: 1}, {clients: o.clients, pipeline: 16}}
	for _, l := range loads {
		l.command = set(textValueBytes)
		l.text = text
		l.keys = min(o.keys, strictKeysMax)
		writers := fmt.Sprintf("%d x %d in flight", l.clients, l.pipeline)
		costs := map[string]linkCost{}
		for i := range codecs {
			codec := codecs[(i+rep)%len(codecs)]
			err := withReplica(o, s.path, codec, func(primary *testenv.Server, m *meter) (err error) {
				l.addr = primary.Addr
				costs[codec], err = measureLink(o, &l, m)
				return err
			})
			if err != nil {
				return err
			}
		}
		s.add("plain link, "+writers+": requests/s", costs["no"].rate)
		for _, codec := range codecs[1:] {
			row := codec + " / plain link, " + writers + ": "
			s.add(row+"bytes", costs[codec].bytes/costs["no"].bytes)
			s.add(row+"write rate", costs[codec].rate/costs["no"].rate)
		}
	}
	return nil
}

// linkCost is what a primary with one replica achieves.
type linkCost struct {
	// rate is in writes per second, timed until the replica has them all.
	rate float64
	// bytes is how many bytes are sent to the replica per write.
	bytes float64
}

func measureLink(o options, l *load, m *meter) (linkCost, error) {
	before, err := m.infoNumber("total_net_repl_output_bytes")
	if err != nil {
		return linkCost{}, err
	}
	start := time.Now()
	res, err := l.run(o.span())
	if err == nil {
		err = awaitReplica(m)
	}
	if err != nil {
		return linkCost{}, err
	}
	took := time.Since(start)
	after, err := m.infoNumber("total_net_repl_output_bytes")
	writes := float64(res.requests)
	return linkCost{rate: writes / took.Seconds(), bytes: (after - before) / writes}, err
}

// withReplica starts a primary and its replica, both with repl-compression set to codec, and calls f with the primary.
func withReplica(o options, path, codec string, f func(*testenv.Server, *meter) error) error {
	args := []string{"--repl-compression", codec, "--repl-diskless-sync-delay", "0"}
	return withServer(o, path, func(primary *testenv.Server) error {
		m, err := newMeter(primary)
		if err != nil {
			return err
		}
		defer m.client.Close()
		host, port, _ := net.SplitHostPort(primary.Addr) // The server listens on this address, so it is valid.
		return withServer(o, path, func(*testenv.Server) error {
			if err := awaitReplica(m); err != nil {
				return err
			}
			return f(primary, m)
		}, append(args, "--replicaof", host, port)...)
	}, args...)
}

// awaitReplica waits until a replica has all that has been written.
func awaitReplica(m *meter) error {
	if _, err := m.call("SET", "marker", "1"); err != nil {
		return err
	}
	replicas, err := m.call("WAIT", "1", strconv.FormatInt(linkWaitMax.Milliseconds(), 10))
	if err == nil && replicas != "1" {
		err = errors.New("the replica does not follow")
	}
	return err
}

// infoNumber returns a field of INFO.
func (m *meter) infoNumber(field string) (float64, error) {
	info, err := m.call("INFO")
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(info, "\n"+field+":")
	text, _, _ := strings.Cut(rest, "\r")
	return strconv.ParseFloat(text, 64)
}

// records generates textBytes of JSON records like an application's: fixed field names, random numbers, and words with
// the skewed frequencies of a natural language.
func records() (text []byte) {
	rng := rand.New(rand.NewPCG(seed, 0))
	const letters = "eeeeeettttaaaaoooiiinnnssshhrrddllcumwfgypbvk"
	vocabulary := make([]string, textWords)
	for i := range vocabulary {
		word := make([]byte, 3+rng.IntN(6))
		for k := range word {
			word[k] = letters[rng.IntN(len(letters))]
		}
		vocabulary[i] = string(word)
	}
	common := rand.NewZipf(rng, 1.1, 2, textWords-1)
	word := func() string { return vocabulary[common.Uint64()] }
	for len(text) < textBytes {
		text = fmt.Appendf(text, `{"id":%d,"user":"%s","email":"%s@example.com","status":"%s","created_at":"%s",`+
			`"title":"%s %s %s %s %s %s","tags":["%s","%s"],"amount":%.2f,"verified":%t}`,
			rng.IntN(1e7), word(), word(), []string{"active", "pending", "closed"}[rng.IntN(3)],
			time.Unix(1_790_000_000+rng.Int64N(1e7), 0).UTC().Format(time.RFC3339),
			word(), word(), word(), word(), word(), word(), word(), word(), rng.Float64()*1000, rng.IntN(2) == 0)
	}
	return text
}

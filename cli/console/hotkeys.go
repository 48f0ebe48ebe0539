package console

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"sort"
	"strconv"
	"strings"
	"syscall"
	"time"

	"valkey/cli/options"
	"valkey/frontend/resp"
	"valkey/internal/glob"
)

const (
	// trackedKeys is the temporary value of hotkeys-top-k for a measurement. It is the server's maximum, and so the most
	// accurate.
	trackedKeys = 1000
	// windowPoll is the interval between checks of whether the server's sampling window has ended.
	windowPoll = 100 * time.Millisecond
)

// hotKeys finds the most frequently used keys, with HOTKEYS or else by scanning the LFU counters.
func (s *session) hotKeys() error {
	report, err := s.conn.Do("HOTKEYS", "GET")
	if err != nil {
		return s.lost(err)
	}
	// The field qps rules out Redis, whose HOTKEYS is a different command.
	if len(report.Elems) > 0 && valueOf(report.Elems[0], "qps").Kind == resp.KindInt {
		s.printHotKeys(report)
		return nil
	}
	if report.IsError() {
		return s.scanHotKeys()
	}
	config, err := s.conn.Do("CONFIG", "GET", "hotkeys-top-k", "maxmemory-policy")
	if err != nil {
		return s.lost(err)
	}
	tracked := valueOf(config, "hotkeys-top-k").Str
	hasLFU := strings.HasSuffix(valueOf(config, "maxmemory-policy").Str, "lfu")
	if tracked == "" || tracked == "0" && hasLFU {
		return s.scanHotKeys()
	}
	return s.measureHotKeys(tracked != "0")
}

// valueOf returns a field of a map, or the zero Value.
func valueOf(fields resp.Value, name string) resp.Value {
	for i := 0; i+1 < len(fields.Elems); i += 2 {
		if fields.Elems[i].Str == name {
			return fields.Elems[i+1]
		}
	}
	return resp.Value{}
}

// measureHotKeys waits for the server to complete a sampling window, and prints its hot keys. If tracks is false, it
// turns on hotkeys-top-k until then.
func (s *session) measureHotKeys(tracks bool) (err error) {
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer signal.Stop(interrupts)
	if !tracks {
		track := func(keys int) error {
			_, err := s.ask("Cannot set hotkeys-top-k", "CONFIG", "SET", "hotkeys-top-k", strconv.Itoa(keys))
			return err
		}
		if err := track(trackedKeys); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, track(0)) }()
		fmt.Fprintln(s.out, "# hotkeys-top-k is 0, so it is set for one window and then set back.")
	}
	for {
		info, err := s.ask("INFO error", "INFO", "hotkeys")
		if err != nil {
			return err
		}
		if !strings.Contains(info.Str, "hotkeys_last_window_duration_ms:0\r") {
			break
		}
		select {
		case <-interrupts:
			return nil
		case <-time.After(windowPoll):
		}
	}
	report, err := s.ask("HOTKEYS error", "HOTKEYS", "GET")
	if err == nil {
		s.printHotKeys(report)
	}
	return err
}

func (s *session) printHotKeys(report resp.Value) {
	fmt.Fprint(s.out, "# The counter is accesses per second, as estimated from the server's last window of samples.\n\n")
	shown := 0
	for _, entry := range report.Elems {
		key := valueOf(entry, "key").Str
		if shown == s.set.hotCount || s.set.pattern != "" && !glob.Match([]byte(s.set.pattern), []byte(key)) {
			continue
		}
		shown++
		fmt.Fprintf(s.out, "hot key found with counter: %d\tkeyname: %s\tdb: %d\n", valueOf(entry, "qps").Int,
			resp.AppendQuoted(nil, key), valueOf(entry, "db").Int)
	}
	if shown == 0 {
		fmt.Fprintln(s.out, "No key was sampled. With little traffic, raise hotkeys-sampling-percentage.")
	}
}

// hot is a key with its LFU counter.
type hot struct {
	// key is the key's name, quoted.
	key   string
	count int64
}

// scanHotKeys finds the keys with the highest LFU counters.
func (s *session) scanHotKeys() error {
	p, err := s.beginWalk("hot")
	if err != nil {
		return err
	}
	var top []hot // sorted by count, highest first
	stopped, err := s.walk(100, func(keys []string) error {
		counts, err := s.each(keys, func(i int) []string { return []string{"OBJECT", "FREQ", keys[i]} })
		if err != nil {
			return err
		}
		percent := p.percent()
		for i, c := range counts {
			if c.IsError() {
				return options.Sayf("Error: %s", c.Str)
			}
			p.count()
			at := sort.Search(len(top), func(i int) bool { return top[i].count < c.Int })
			if c.Int == 0 || at == s.set.hotCount {
				continue
			}
			found := hot{string(resp.AppendQuoted(nil, keys[i])), c.Int}
			top = slices.Insert(top, at, found)
			top = top[:min(len(top), s.set.hotCount)]
			fmt.Fprintf(s.out, "[%05.2f%%] Hot key '%s' found so far with counter %d\n", percent, found.key, found.count)
		}
		return nil
	})
	if err != nil {
		return err
	}
	p.summary(stopped)
	for _, h := range top {
		fmt.Fprintf(s.out, "hot key found with counter: %d\tkeyname: %s\n", h.count, h.key)
	}
	return nil
}

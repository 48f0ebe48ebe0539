package main

import (
	"errors"
	"fmt"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// With -full, ballast fills maxmemory before the clients begin. It has deadlines and is never used again, so it is what
// their writes evict. Among their keys it would delay the search for expired ones, so it has its own database.
const (
	ballastLines   = "maxmemory-policy volatile-lru\n"
	ballastBytes   = 16 << 10
	ballastPerCall = 128
	ballastScript  = `server.call('SELECT', 9)
	for n = ARGV[1], ARGV[2] do
		server.call('SETRANGE', 'ballast:' .. n, ARGV[3], 'x')
		server.call('EXPIRE', 'ballast:' .. n, 86400)
	end`
)

// fill writes ballast to the primary. Zeros keep the stream and the dumps small, so that a cell takes little longer.
func (s *site) fill() error {
	first := s.view.Servers[0]
	for from := 0; from < maxmemoryBytes/ballastBytes; from += ballastPerCall {
		_, err := ha.Ask(first, testenv.Patience, "EVAL", ballastScript, 0, from, from+ballastPerCall-1, ballastBytes-1)
		if err != nil {
			return fmt.Errorf("filling maxmemory: %w", err)
		}
	}
	stats, err := ha.Info(first, "stats")
	if err == nil && stats["evicted_keys"] == "0" {
		return errors.New("the ballast has not filled maxmemory")
	}
	return err
}

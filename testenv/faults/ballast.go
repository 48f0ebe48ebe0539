package main

import (
	"errors"
	"fmt"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// With -full, ballast fills maxmemory before the clients begin. It has deadlines and is never used again, so it is what
// their writes evict.
const (
	ballastLines = "maxmemory-policy volatile-lru\n"
	ballastBytes = 16 << 10
)

// fill writes ballast to the primary. Zeros keep the stream and the dumps small, so that a cell takes little longer.
func (s *site) fill() error {
	first := s.view.Servers[0]
	c, err := first.Dial(testenv.Patience)
	if err != nil {
		return err
	}
	defer c.Close()
	const perTrip, day = 256, 86400
	for from := 0; from < maxmemoryBytes/ballastBytes; from += perTrip {
		var commands [][]any
		for n := range perTrip {
			key := fmt.Sprint("ballast:", from+n)
			commands = append(commands, []any{"SETRANGE", key, ballastBytes - 1, "x"}, []any{"EXPIRE", key, day})
		}
		c.Pipeline(commands...)
	}
	stats, err := ha.Info(first, "stats")
	if err == nil && stats["evicted_keys"] == "0" {
		return errors.New("the ballast has not filled maxmemory")
	}
	return err
}

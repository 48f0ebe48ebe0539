package persist

import (
	"io"

	"valkey/server/aof"
)

// Stream is a snapshot and the commands after it, both written by one of our servers. Unlike an AOF, they are read from
// front to back, and so need not be on a disk. Each method may be called again, and returns the error of its argument
// unless it knows a better one.
type Stream interface {
	// Base passes the snapshot and its size in bytes to load.
	Base(load func(snapshot io.Reader, size int64) error) error
	// Commands passes the commands to run. They begin with a SELECT.
	Commands(run func(io.Reader) error) error
}

func (c *Recoverer) replayStream(want Recovery, skipper *skipper) (*authorship, error) {
	a := newAuthorship(c.config, func(bool) aof.Authors { return aof.Authors{{Author: aof.Summing}} })
	r := &replay{replayer: c.replayer, locked: c.Hold, authorship: a, isFrugal: true}
	if want.Sifts {
		r.sieve = &sieve{keys: want.Keys, catalog: &c.engine.Cmds.Shared().Catalog}
	}
	if want.SkipsUnknown {
		r.skipper = skipper
	}
	if err := want.Stream.Base(func(snapshot io.Reader, size int64) error {
		_, err := r.base(snapshot, size)
		return err
	}); err != nil {
		return nil, err
	}
	return a, want.Stream.Commands(func(commands io.Reader) error {
		_, err := r.commands("the stream", aof.NewReader(commands, 0).Next, 0)
		return err
	})
}

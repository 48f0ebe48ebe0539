package main

import (
	"fmt"
	"time"

	"valkey/testenv/ha"
)

// Every process starts from the shipped files. This file has the departures that many trials share. Those of one
// feature, state or event stand beside it.

const (
	// downAfter applies from just before a fault until the recovery, unless the trial [crossing.keepsTimeouts]. It is
	// shorter than the role's, because such a trial spends most of its time waiting for multiples of it.
	downAfter = 3 * time.Second
	// calmDownAfter applies at all other times, because outside strict mode a spurious failover on a busy machine can
	// lose writes.
	calmDownAfter = 5 * downAfter
	// backlogBytes is so small that a few writes force a full sync.
	backlogBytes = 256 << 10
)

// keepsTimeouts reports whether the role's down-after holds throughout. The recovery time makes that affordable, except
// in a breakage, which has to wait until the sentinels find each other down.
func (c crossing) keepsTimeouts() bool { return c.mode.isStrict() && c.event.harm != foretold }

// setSilenceMax is that of the [topology], unless the trial keeps the role's timeouts.
func (t *trial) setSilenceMax(d time.Duration) error {
	if t.keepsTimeouts() {
		return nil
	}
	return t.topology.setSilenceMax(d)
}

// storageConfig returns a server's lines for its mode and persistence. The latter may switch the shipped AOF off.
func (t *trial) storageConfig() string {
	if t.mode.isStrict() {
		return t.shipped.ExactlyOnce + persistenceConfig[t.persistence]
	}
	return persistenceConfig[t.persistence]
}

// watchConfig returns a sentinel's lines about one fleet or shard.
func (t *trial) watchConfig(f *ha.Fleet) string {
	name := f.Name()
	set := func(option string, value any) string { return fmt.Sprintln("sentinel", option, name, value) }
	text := set("monitor", f.Servers[0].HostAndPort()+" 2") + set("auth-pass", serverPassword) + t.shipped.Timeouts(name)
	if t.mode.isStrict() {
		text += t.shipped.Recovery(name)
	}
	if !t.keepsTimeouts() {
		text += set("down-after-milliseconds", calmDownAfter.Milliseconds())
	}
	if t.event.harm == foretold || t.compare && !t.mode.isStrict() {
		// The trial's patience must cover a second try: after a broken successor, or a split vote of stock sentinels.
		text += set("failover-timeout", (patience / 3).Milliseconds())
	}
	return text
}

package sessions

import "valkey/frontend/session"

// sourceBits is the size of session.Sources.
const sourceBits = 16

// coverage says for which subscribers a log of local messages is complete.
type coverage struct {
	sources session.Sources
	// since has, for each bit in sources, the earliest recovery point after which no message of that source is missing.
	since [sourceBits]int64
}

// includes reports whether a subscriber of the given sources misses nothing after the recovery point at offset.
func (c *coverage) includes(sources session.Sources, offset int64) bool {
	for bit, since := range c.since {
		if sources>>bit&1 != 0 && since > offset {
			return false
		}
	}
	return sources&^c.sources == 0
}

// add begins to cover, at offset, those of sources that are new.
func (c *coverage) add(sources session.Sources, offset int64) {
	for bit := range c.since {
		if c.sources>>bit&1 == 0 {
			c.since[bit] = offset
		}
	}
	c.sources |= sources
}

// dropBefore gives up the recovery points before offset.
func (c *coverage) dropBefore(offset int64) {
	for bit, since := range c.since {
		c.since[bit] = max(since, offset)
	}
}

// follow adopts the primary's coverage, but keeps the gaps that only this replica has.
func (c *coverage) follow(primary coverage) {
	for bit, since := range c.since {
		if c.sources>>bit&1 != 0 {
			primary.since[bit] = max(primary.since[bit], since)
		}
	}
	*c = primary
}

// cutAt forgets the gaps beyond offset, where the stream now ends.
func (c *coverage) cutAt(offset int64) {
	for bit, since := range c.since {
		c.since[bit] = min(since, offset)
	}
}

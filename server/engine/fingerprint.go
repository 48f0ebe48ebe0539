package engine

import (
	"math/bits"

	"github.com/zeebo/xxh3"

	"valkey/frontend/command"
	"valkey/frontend/session"
)

// MayBeSlow reports whether the call works on data, and can take far longer than its request takes to arrive. That
// leaves out SET and MGET, and all that sentinels and replicas send.
func (c *Call) MayBeSlow() bool {
	flags := c.Cmd.Flags
	if flags.Has(command.Fast) || c.Cmd.Group == command.GroupString && !c.Cmd.Is("lcs") || c.Queueing() {
		return false
	}
	if c.runsQueue() {
		flags = command.Flag(c.Client.Multi.Flags)
	}
	return flags&(command.Write|command.Readonly|command.Yields) != 0
}

// fingerprintBits is the width of a fingerprint. Activity uses the other bits of its word.
const fingerprintBits = 48

// Fingerprint is a hash of the call's database and words, and for EXEC of its queue. It is the same on every server,
// and for EVAL and EVALSHA of one script. It is never 0.
func (c *Call) Fingerprint() uint64 {
	sum := c.addWords(uint64(c.Client.DB), c.Argv)
	if c.runsQueue() {
		for argv := range c.Client.Multi.Queue.All {
			sum = c.addWords(sum, argv)
		}
	}
	return max(sum>>(64-fingerprintBits), 1)
}

func (c *Call) addWords(sum uint64, argv [][]byte) uint64 {
	switch name := argv[0]; {
	case len(argv) < 2 || c.Server.scripts == nil:
	case session.EqualFold(name, "evalsha") || session.EqualFold(name, "evalsha_ro"):
		argv = argv[1:]
	case session.EqualFold(name, "eval") || session.EqualFold(name, "eval_ro"):
		sum = addHash(sum, xxh3.HashString(c.Server.scripts.SHA(argv[1])))
		argv = argv[2:]
	}
	for _, word := range argv {
		sum = addHash(sum, xxh3.Hash(word))
	}
	return sum
}

// addHash combines hashes so that their order matters.
func addHash(sum, hash uint64) uint64 {
	const goldenRatio = 0x9e3779b97f4a7c15
	return (bits.RotateLeft64(sum, 23) ^ hash) * goldenRatio
}

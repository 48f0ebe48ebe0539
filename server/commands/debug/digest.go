package debug

import (
	"encoding/hex"

	"valkey/server/engine"
	"valkey/store"
)

// addValue adds a value and whether it expires.
func addValue(d *store.Digest, en store.Entry) {
	en.Digest(d)
	if en.ExpireAt() != store.NoExpire {
		d.Xor([]byte("!!expire!!"))
	}
}

// digest sums up all databases.
func digest(c *engine.Call) error {
	var total store.Digest
	for db := range c.Store.Each {
		if db.Len() == 0 {
			continue
		}
		total.MixNumber(uint32(db.ID()))
		for en := range db.All {
			var s store.Digest
			s.Mix(en.Key())
			addValue(&s, en)
			total.XorDigest(&s)
		}
	}
	c.Reply.Simple(hex.EncodeToString(total[:]))
	return nil
}

// digestValue sums up the value of each key; that of no key is zero. Expired keys are still looked at.
func digestValue(c *engine.Call) error {
	c.Reply.Array(len(c.Argv) - 2)
	for i := 2; i < len(c.Argv); i++ {
		var s store.Digest
		if en := raw(c, c.Argv[i]); en.Exists() {
			addValue(&s, en)
		}
		c.Reply.Simple(hex.EncodeToString(s[:]))
	}
	return nil
}

// raw finds an entry as it is, expired or not, and leaves no trace.
func raw(c *engine.Call, name []byte) store.Entry { return c.DB.Find(name, c.Store.Hash(name)) }

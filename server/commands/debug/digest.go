package debug

import (
	"encoding/hex"

	"valkey/server/engine"
	"valkey/store"
)

// addValue adds the entry's value to the digest d, with a marker if the entry has a TTL.
func addValue(d *store.Digest, en store.Entry) {
	en.Digest(d)
	if en.ExpireAt() != store.NoExpire {
		d.Xor([]byte("!!expire!!"))
	}
}

// digest replies with one hash over the contents of all databases.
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

// digestValue replies with a hash of each key's value, which is all zeros for a missing key. It includes keys that have
// expired but are still stored.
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

// raw looks up a key without expiring it and without updating its access time or any statistics.
func raw(c *engine.Call, name []byte) store.Entry { return c.DB.Find(name, c.Store.Hash(name)) }

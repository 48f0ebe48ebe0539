package store

import (
	"math/rand/v2"
	"strconv"
	"testing"
)

// Among keys that a policy cannot tell apart, insertion order must not decide which are evicted. It could, because it
// determines their position within an index bucket.
func TestEvictionIsFair(t *testing.T) {
	const groups = 4
	r := rand.New(rand.NewPCG(1, 2))
	for policy := AllKeysLRU; policy <= VolatileTTL; policy++ {
		s, keys := newStore(t, 1), 12_000+r.IntN(8000)
		s.SetAging(Aging{LFU: policy.LFU()})
		for i := range keys {
			put(s, 0, strconv.Itoa(i), "v", 1000)
		}
		var evicted [groups]int
		for range keys / 3 {
			db, e, ok := s.Victim(policy, 5)
			if !ok {
				t.Fatalf("policy %d: no victim", policy)
			}
			i, _ := strconv.Atoi(string(e.Key())) // Each key is a number.
			evicted[i*groups/keys]++
			db.Remove(e)
		}
		for _, n := range evicted {
			if fair := keys / 3 / groups; n < fair*4/5 || n > fair*6/5 {
				t.Errorf("policy %d: the victims by order of arrival are %v", policy, evicted)
				break
			}
		}
	}
}

// Active expiry finds every expired key within two passes, however few they are, and while the table grows.
func TestExpiryIsFair(t *testing.T) {
	const now = 1000
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 0))
		s, keys := newStore(t, 1), 500+r.IntN(4000)
		due, oneIn := 0, 2+r.IntN(100)
		for i := range keys {
			deadline := int64(2 * now)
			if r.IntN(oneIn) == 0 {
				deadline = now - 1
				due++
			}
			put(s, 0, strconv.Itoa(i), "v", deadline)
		}
		expired := map[int]int{}
		for sampled := 0; sampled < 2*keys; keys++ {
			sampled += s.ActiveExpire(now, expireAll(t, now, expired)).Sampled
			put(s, 0, strconv.Itoa(keys), "v", 2*now)
		}
		if expired[0] != due {
			t.Errorf("seed %d: %d of %d expired keys were found", seed, expired[0], due)
		}
	}
}

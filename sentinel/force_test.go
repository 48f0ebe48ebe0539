package sentinel_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/testenv"
)

// TestForceRightAfterALoss sends FAILOVER FORCE before the sentinel has noticed that others are gone. It forms a new
// group only if they were the majority, and fails over once.
func TestForceRightAfterALoss(t *testing.T) {
	t.Parallel()
	// The leader is sentinel 0.
	for name, c := range map[string]struct {
		asked int
		lost  []int
	}{
		"nobody":         {1, nil},
		"the leader":     {1, []int{0}},
		"both followers": {0, []int{1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			primary := newInstance(t, 0)
			replica := newInstance(t, primary.port)
			primary.change(func(s *instanceState) { s.replicas = []int{replica.port} })
			all := groupOf(t, 3, fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2", primary.port))
			for _, s := range all {
				s.await("SENTINEL REPLICAS m", "master-link-status ok")
				s.await("SENTINEL CKQUORUM m", "OK 3 usable")
			}
			testenv.Eventually(t, patience, "a sentinel leads", func() bool {
				n := slices.IndexFunc(all, func(s *subject) bool { return s.quorumField("leader-id") == s.MyID() })
				slices.Reverse(all[:n+1])
				return n >= 0
			})
			s := all[c.asked]
			before := s.quorumField("group-id")
			for _, n := range c.lost {
				all[n].shutDown()
			}
			if reply := say(s.client(), "SENTINEL FAILOVER m FORCE"); reply != "OK" {
				t.Fatal(reply)
			}
			s.await("SENTINEL GET-PRIMARY-ADDR-BY-NAME m", strconv.Itoa(replica.port))
			if history := say(s.client(), "SENTINEL HISTORY m"); strings.Count(history, "regardless") != 1 {
				t.Errorf("want one forced failover: %s", history)
			}
			if isNew := s.quorumField("group-id") != before; isNew != (len(c.lost) > 1) {
				t.Errorf("the group is new: %t", isNew)
			}
		})
	}
}

func (s *subject) quorumField(name string) string {
	return field(s.client().Do("SENTINEL", "QUORUM", "STATUS"), name)
}

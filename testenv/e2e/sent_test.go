//go:build e2e

package e2e

import (
	"fmt"
	"strconv"
	"sync"
	"testing"

	"valkey/testenv"
)

// TestKilledPrimaryHadSentWhatItAcknowledged kills a primary under load. As long as its machine stays up, its replica
// must still receive every acknowledged write. Such a failure would be intermittent, hence the rounds.
func TestKilledPrimaryHadSentWhatItAcknowledged(t *testing.T) {
	const rounds, writers, perRound = 15, 4, 200
	for round := range rounds {
		primary := testenv.Start(t, replicationOptions...)
		replica := testenv.Start(t, replicationOptions...).Client(t)
		testenv.Follow(t, replica, primary.Addr)
		testenv.Linked(t, replica)
		acked, reached := [writers]int{}, make(chan struct{}, writers)
		var load sync.WaitGroup
		for w := range writers {
			c := primary.Client(t)
			load.Go(func() { // ends when the primary does
				for n := 1; ; n++ {
					if _, err := c.Call("SET", fmt.Sprint("w", w), n); err != nil {
						return
					}
					acked[w] = n
					if n == perRound {
						reached <- struct{}{}
					}
				}
			})
		}
		<-reached
		primary.Kill()
		load.Wait()
		testenv.Eventually(t, deadline, "the replica has read to the end", func() bool {
			return testenv.Info(t, replica, "master_link_status") == "down"
		})
		for w, want := range acked {
			if got, _ := strconv.Atoi(fmt.Sprint(replica.Do("GET", fmt.Sprint("w", w)))); got < want {
				testenv.Lost(t, "round %d: writer %d was answered %d, and the replica has %d", round, w, want, got)
			}
		}
	}
}

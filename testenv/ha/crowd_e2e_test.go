//go:build e2e

package ha_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"
)

var (
	crowdFailovers = flag.Int("failovers", 3, "planned failovers under the crowd of kept sessions")
	crowdSize      = flag.Int("sessions", 80, "connections of that crowd")
)

// crowdHabits keep something in their sessions, which a failover has to carry over.
var crowdHabits = []*habit{
	timedHabit,
	{name: "pipeline", begin: logIn, step: readAroundWrites},
	{name: "transaction", begin: logIn, step: transactStepwise},
	{name: "evalsha", begin: loadScript, step: evaluateBySHA},
	{name: "login", step: changeSettings},
	{name: "blpop", paired: true, begin: logIn, step: popBlocking},
	{name: "pubsub", paired: true, step: publish, begin: func(w *witness) {
		logIn(w)
		subscribe(w)
		w.second.closure = closedEarly // A planned failover may close no subscriber.
	}},
}

// logIn gives a client's connections a user and a name, and spreads the clients over the protocols and databases.
func logIn(w *witness) {
	for _, l := range []*line{w.first, w.second} {
		if l != nil {
			l.send("HELLO", 2+w.round%2, "AUTH", "app", "secret", "SETNAME", w.key).read()
			l.send("SELECT", w.round%5).expect("OK")
		}
	}
}

func TestCrowdOfSessions(t *testing.T) {
	for mode, strict := range map[string]bool{"asynchronous": false, "strict": true} {
		t.Run(mode, func(t *testing.T) {
			f := startKept(t, strict, "io-threads 2\nuser other on >secret ~* &* +@all\n")
			j := convene(t, f.front, crowdHabits, *crowdSize)
			defer j.dismiss()
			j.awaitAll()
			var pauses []time.Duration
			for len(pauses) < *crowdFailovers && !t.Failed() {
				j.announce(fmt.Sprint("failover ", len(pauses)+1))
				f.failOver()
				j.awaitAll() // The next failover would close a subscriber whose session has not moved yet.
				pauses = append(pauses, j.announce("the time after a failover"))
			}
			j.dismiss()
			if len(pauses) > 0 {
				slices.Sort(pauses)
				t.Logf("%s; longest pauses: median %v, worst %v", j.summary(), pauses[len(pauses)/2], slices.Max(pauses))
			}
		})
	}
}

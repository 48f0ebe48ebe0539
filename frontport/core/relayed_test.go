package core

import (
	"testing"
	"time"
)

type relayedClient struct {
	waited         time.Duration
	hasLeft, waits bool
}

func (c relayedClient) HasLeft() (time.Duration, bool) { return c.waited, c.hasLeft }
func (c relayedClient) WaitsOutOutages() bool          { return c.waits }

func TestWhenARelayedClientIsClosed(t *testing.T) {
	limits := Timeouts{Wait: 5 * time.Second, Linger: 3 * time.Second, BusyFailover: 8 * time.Second, GiveUp: giveUpMin}
	gaveUp, sentAndClosed := relayedClient{waited: giveUpMin, hasLeft: true}, relayedClient{hasLeft: true}
	for name, c := range map[string]struct {
		flow   RelayedFlow
		client relayedClient
		want   bool
	}{
		"gave up on a healthy path":         {client: gaveUp},
		"gave up while a packet is lost":    {RelayedFlow{Silence: 1}, gaveUp, true},
		"sent and closed in a short outage": {RelayedFlow{Silence: limits.Linger - 1}, sentAndClosed, false},
		"it has left, so it is not trapped": {RelayedFlow{Silence: 1, Outage: limits.Wait}, sentAndClosed, false},
		"sent and closed in a long one":     {RelayedFlow{Silence: limits.Linger}, sentAndClosed, true},
		"sent and closed in congestion":     {RelayedFlow{Silence: limits.Linger, HasPath: true}, sentAndClosed, false},
		"gave up in congestion":             {RelayedFlow{Silence: 1, HasPath: true}, gaveUp, true},
		"the network has healed":            {flow: RelayedFlow{Silence: time.Hour}},
		"the outage has lasted the wait":    {flow: RelayedFlow{Silence: time.Hour, Outage: limits.Wait}, want: true},
		"a client that waits that out":      {RelayedFlow{Outage: time.Hour}, relayedClient{waits: true}, false},
		"the primary may be busy":           {flow: RelayedFlow{Unserved: limits.Wait}},
		"it should have been replaced":      {flow: RelayedFlow{Unserved: limits.BusyFailover}, want: true},
	} {
		if got := limits.EndsRelay(c.flow, c.client); got != c.want {
			t.Errorf("%s: closed %v", name, got)
		}
	}
}

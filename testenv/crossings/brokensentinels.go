package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

const (
	// tiltPause is long enough to put a sentinel into TILT.
	tiltPause = 2500 * time.Millisecond
	// sentinelGroup is the group id by which a packet filter tells a sentinel from the server on its machine.
	sentinelGroup = 26379
)

var sentinelBreakages = []*breakage{
	{name: "paused", apply: onSentinels("SENTINEL", "PAUSE", ha.Name), scopes: wholeFleet},
	{name: "high-quorum", apply: raiseQuorum, scopes: wholeFleet},
	{name: "uneven-quorum", apply: impairing(raiseQuorum), scopes: anySentinels},
	{name: "name-removed", apply: impairing(onSentinels("SENTINEL", "REMOVE", ha.Name)), scopes: anySentinels},
	{
		name: "sentinel-read-only", install: giveSentinelsDisks, apply: impairing(onEach(sentinelOf, abortDisk)),
		scopes: anySentinels, needs: needsPowerCuts,
	},
	{
		name: "sentinel-disk-full", install: giveSentinelsDisks, apply: impairing(onEach(sentinelOf, exhaustDisk)),
		scopes: anySentinels, needs: needsPowerCuts,
	},
	{
		name: "sentinel-disk-hangs", apply: impairing(onEach(sentinelOf, hangDisk)),
		scopes: anySentinels, needs: needsStrace, noticedWithin: hangNoticed,
	},
	{name: "link-cut", apply: onLinks(dropBothWays), scopes: anyLinks, noticedWithin: askAfter},
	{name: "link-one-way", apply: onLinks(dropOneWay), scopes: anyLinks, noticedWithin: askAfter},
	{
		name: "cut-from-replicas", install: onEach(sentinelOf, joinSentinelGroup), apply: impairing(cutFromReplicas),
		scopes: anySentinels, needs: needsSetpriv, noticedWithin: askAfter,
	},
	{name: "sentinel-down", apply: onEach(sentinelOf, kill), scopes: anySentinels},
	{name: "sentinel-stalled", apply: stallSentinels, scopes: anySentinels},
	{name: "sentinel-keeps-stalling", apply: impairing(stallSentinels), scopes: anySentinels, recurs: true},
}

var raiseQuorum = onSentinels("SENTINEL", "SET", ha.Name, "quorum", fleetSize+1)

// impairing returns do, extended to record that the struck sentinels are impaired.
func impairing(do action) action {
	return func(t *trial, struck []*machine) error {
		t.impaired = append(t.impaired, struck...)
		return do(t, struck)
	}
}

func onSentinels(words ...any) action { return onEach(sentinelOf, sending(words)) }

// onLinks returns an action that cuts the link from each struck sentinel to the next machine's, which impairs both.
func onLinks(cut func(from, to *machine) error) action {
	return func(t *trial, struck []*machine) (err error) {
		for _, from := range struck {
			to := t.machines[(slices.Index(t.machines, from)+1)%len(t.machines)]
			t.impaired = append(t.impaired, from, to)
			err = errors.Join(err, cut(from, to))
		}
		return err
	}
}

func dropOneWay(from, to *machine) error {
	return lab.DropCalls([]*lab.Host{from.Host}, []*lab.Host{to.Host}, sentinelPort)
}

func dropBothWays(a, b *machine) error { return errors.Join(dropOneWay(a, b), dropOneWay(b, a)) }

func joinSentinelGroup(_ *trial, sentinel *process) error {
	sentinel.Wrapper = []string{"setpriv", fmt.Sprint("--regid=", sentinelGroup), "--keep-groups", "--pdeathsig=keep"}
	return nil
}

// cutFromReplicas keeps the struck sentinels from both replicas, which the servers beside them still reach.
func cutFromReplicas(t *trial, struck []*machine) error {
	return lab.DropCallsOfGroup(hostsOf(struck), hostsOf(t.copies[1:]), serverPort, sentinelGroup)
}

func stallSentinels(t *trial, struck []*machine) error {
	for _, m := range struck {
		m.sentinel.Freeze()
	}
	pause(t.ctx, tiltPause)
	for _, m := range struck {
		m.sentinel.Thaw()
	}
	return nil
}

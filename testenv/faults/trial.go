package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

const (
	// warmUp lets the front ports and the sentinels learn what they would know in a fleet that has run for a while.
	warmUp = 2 * time.Second
	// aftermath is the least time that the clients go on after a repair, since a short fault can have late effects.
	aftermath = 2 * time.Second
	// restartEvery is RestartSec of the units of the sentinel and the front port.
	restartEvery = time.Second
)

// result is what one trial of a cell has shown, before any judgment.
type result struct {
	// Folder has the logs, unless the cell has passed.
	Folder string
	// Struck and Repaired are when the fault was last in place, and when it was gone.
	Struck, Repaired time.Time
	Clients          []traffic.Outcome
	// Roamers and Crowd are zero in a cell without them.
	Roamers []traffic.Outcome
	Crowd   crowdResult
	// Noticed names the checks that raised an alarm.
	Noticed []string
	// Whole is the time from the repair until the fleet was whole. If that did not happen, NotWhole says why.
	Whole    time.Duration
	NotWhole string
	// Outage names a client that was not served again.
	Outage string
	// Traces has the first line of each stack trace. Exits describes the ends of processes that the fault had spared.
	Traces, Exits []string
	// Failovers counts the promotions from the fault on, in the shard that has had most.
	Failovers int
	// Moves counts the moves of the clients' slots from the fault on, where those keep moving.
	Moves int
	// Alone names the struck servers that have led an in-sync set of one.
	Alone []string
	// Stall is the longest time for which this machine has held the trial up.
	Stall time.Duration
	// Restores is zero without -archive.
	Restores restores
}

// try runs a cell on a new site in the folder dir. An error means that the cell could not be tried.
func try(ctx context.Context, c cell, on subject, dir string) (r result, err error) {
	s := &site{cell: c, subject: on}
	defer func() { err = errors.Join(err, s.close(), ctx.Err()) }()
	if err := s.build(dir); err != nil {
		return r, err
	}
	if err := s.start(ctx); err != nil {
		return r, err
	}
	clients, err := s.startClients(ctx)
	defer clients.Stop()
	if err != nil {
		return r, err
	}
	roamers, err := s.startRoamers(ctx)
	defer roamers.Stop()
	if err != nil {
		return r, err
	}
	idle, err := s.gather(ctx)
	defer idle.close()
	if err != nil {
		return r, err
	}
	stopWatchdog := lab.WatchForStalls()
	defer func() { r.Stall = stopWatchdog() }()
	var archived *archive
	if on.isArchived {
		if archived, err = s.startArchive(ctx); err != nil {
			return r, err
		}
	}
	err = errors.Join(testenv.Pause(ctx, warmUp), s.awaitCalm(ctx), s.arrange(),
		lab.Each(s.fleet, func(m *machine) error { return m.disk.Sync() }))
	if err != nil {
		return r, err
	}
	arranged := s.promotions()
	moving, err := s.startMoves(ctx)
	defer moving.stop()
	if err != nil {
		return r, err
	}
	movedBefore := moving.completed.Load()
	if r, err = s.suffer(ctx, idle); err != nil {
		return r, err
	}
	r.Folder = dir
	if c.place.hasShards() && r.NotWhole == "" {
		if unwell := errors.Join(moving.finish(ctx), s.awaitSlots(ctx)); unwell != nil {
			r.NotWhole = unwell.Error()
		}
	}
	r.Moves = int(moving.completed.Load() - movedBefore)
	if r.Crowd, err = idle.examine(ctx, r.Repaired); err != nil {
		return r, err
	}
	var unserved, stranded error
	r.Clients, unserved = clients.Settle(testenv.Patience)
	r.Roamers, stranded = roamers.Settle(testenv.Patience)
	if outage := cmp.Or(unserved, stranded); outage != nil {
		r.Outage = outage.Error()
	}
	for shard, count := range s.promotions() {
		r.Failovers = max(r.Failovers, count-arranged[shard])
	}
	r.Alone = s.leftAlone()
	if c.place.hasShards() && r.NotWhole == "" {
		err = s.audit(clients, r.Clients)
	}
	if on.isArchived {
		clients.Stop()
		roamers.Stop()
		r.Restores, err = archived.examine(ctx)
	}
	r.Traces, r.Exits = s.casualties()
	return r, err
}

// suffer strikes the site as often as the cell says, but only while it is whole. It returns the last strike's result.
func (s *site) suffer(ctx context.Context, idle *crowd) (r result, err error) {
	for strike := range s.cell.strikes() {
		if strike > 0 {
			if err := s.findPrimary(ctx); err != nil {
				return r, err
			}
		}
		if r, err = s.sufferOnce(ctx, idle); err != nil || r.NotWhole != "" {
			break
		}
	}
	return r, err
}

// findPrimary aims the next strike.
func (s *site) findPrimary(ctx context.Context) error {
	return testenv.PollEvery(ctx, testenv.Patience, lookEvery, func() error {
		current, err := s.view.Healthy()
		if err == nil {
			s.primaryAt.Store(int32(slices.Index(s.view.Servers, current)))
		}
		return err
	})
}

// sufferOnce strikes the site, repairs it, and waits for it to be whole.
func (s *site) sufferOnce(ctx context.Context, idle *crowd) (r result, err error) {
	aim := s.target(s.cell.place)
	s.struck = append(s.struck, aim.machines...)
	repair, err := s.cell.fault.strike(aim)
	if err != nil {
		return r, errors.Join(err, repair())
	}
	r.Struck = time.Now()
	stopMonitor := s.monitor(ctx)
	defer func() { r.Noticed = stopMonitor() }()
	end := r.Struck.Add(s.cell.length)
	fault, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	reacted := make(chan error, 1)
	go func() { reacted <- idle.react(fault) }() // It ends with the fault, and is awaited below.
	for err == nil && time.Now().Before(end) {
		err = errors.Join(testenv.Pause(ctx, min(restartEvery, time.Until(end))),
			lab.Each(s.machines(), (*machine).supervise))
	}
	if err := errors.Join(err, repair(), <-reacted); err != nil {
		return r, err
	}
	r.Repaired = time.Now()
	unwell := s.awaitWhole(ctx)
	r.Whole = time.Since(r.Repaired)
	if err := testenv.Pause(ctx, aftermath-r.Whole); err != nil {
		return r, err
	}
	if relapse := s.whole(); unwell == nil && relapse != nil {
		unwell = s.awaitWhole(ctx)
		r.Whole = time.Since(r.Repaired)
	}
	if unwell != nil {
		r.NotWhole = unwell.Error()
	}
	return r, nil
}

// promotions counts, for each shard, the failovers that have promoted a server.
func (s *site) promotions() (counts []int) {
	for shard := range s.cluster.Shards {
		counts = append(counts, s.promotionsIn(shard))
	}
	return counts
}

// casualties ends all processes, and returns the fields of [result] that have those names.
func (s *site) casualties() (traces, exits []string) {
	for _, m := range s.machines() {
		m.kill()
		for _, service := range m.services() {
			traces = append(traces, findTraces(service.Name, service.Log())...)
			if len(service.Deaths) > 0 && !slices.Contains(s.struck, m) {
				exits = append(exits, fmt.Sprintf("%s: %v", service.Name, service.Deaths[0]))
			}
		}
	}
	return traces, exits
}

package archiving

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"valkey/archive/follow"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/protocol/archival"
)

func (s *settings) forget(context.Context, []string) error {
	group, err := s.group()
	if err != nil {
		return err
	}
	names, err := follow.Primaries(group)
	var told []forgetter
	for _, name := range names {
		fleet := group.For(name)
		primary, failure := follow.Primary(fleet)
		if failure == nil {
			defer primary.Close()
			failure = forgetter{fleet, primary}.forget()
		}
		if failure == nil {
			told = append(told, forgetter{fleet, primary})
		}
		err = errors.Join(err, failure)
	}
	// A shard expects what any other's record has, so all records have to change first.
	for _, f := range told {
		if !f.await(expectation.recordsOnlyHeard) {
			fmt.Printf("Warning: the sentinels have not recorded that for %s yet. If the warning returns, run this again.\n",
				f.fleet.Name())
		}
	}
	for _, f := range told {
		if f.await(expectation.isSettled) && slices.ContainsFunc(f.primary.Info.Archives(), sentinels.Archive.IsUnheard) {
			fmt.Printf("%s still expects an archive, since another shard keeps that.\n", f.fleet.Name())
		}
	}
	return err
}

// forgetter is a fleet or shard that is to forget its archives.
type forgetter struct {
	fleet   *sentinels.Group
	primary *remote.Node
}

func (f forgetter) forget() error {
	f.await(expectation.knowsRecord) // After a restart, the sentinels have yet to tell the primary.
	if err := f.primary.Refresh(); err != nil {
		return err
	}
	known := int64(len(f.primary.Info.Archives()))
	if known == 0 {
		fmt.Printf("%s knows of no archive.\n", f.fleet.Name())
		return nil
	}
	forgotten, err := f.primary.Do("REPLCONF", "ARCHIVES", "FORGET")
	if err == nil {
		fmt.Printf("%s has forgotten %s, and keeps %d whose archiver runs.\n", f.fleet.Name(),
			report.Count(forgotten.Int, "archive"), known-forgotten.Int)
	}
	return err
}

// await waits until the primary and the sentinels are in some state, and reports whether they are.
func (f forgetter) await(holds func(expectation) bool) bool {
	// Outside strict mode the sentinels read INFO every ten seconds.
	const patience, step = 15 * time.Second, 100 * time.Millisecond
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(step) {
		e, err := f.read()
		if err != nil || holds(e) {
			return err == nil
		}
	}
	return false
}

func (f forgetter) read() (e expectation, err error) {
	all, err := f.fleet.Watched()
	if err != nil {
		return e, err
	}
	i := slices.IndexFunc(all, func(p sentinels.Row) bool { return p["name"] == f.fleet.Name() })
	if i < 0 {
		return e, errors.New("the sentinels no longer watch it")
	}
	e.recorded = archival.ParsePlaces(all[i]["archives"])
	for j, p := range all {
		if j == i || p["shard-cluster"] != "" && p["shard-cluster"] == all[i]["shard-cluster"] {
			e.ofCluster = append(e.ofCluster, archival.ParsePlaces(p["archives"])...)
		}
	}
	err = f.primary.Refresh()
	for _, a := range f.primary.Info.Archives() {
		if a.IsUnheard() {
			e.unheard = append(e.unheard, archival.ParsePlaces(a.Place)...)
		} else {
			e.heard = append(e.heard, archival.ParsePlaces(a.Place)...)
		}
	}
	return e, err
}

// expectation has the archives of a fleet, as the sentinels and its primary see them.
type expectation struct {
	// recorded is the fleet's own record, and ofCluster adds those of the other shards.
	recorded, ofCluster archival.Places
	// The primary knows heard from their archivers, and unheard only from the sentinels.
	heard, unheard archival.Places
}

func (e expectation) knowsRecord() bool {
	return areAmong(e.recorded, slices.Concat(e.heard, e.unheard))
}

func (e expectation) recordsOnlyHeard() bool { return areAmong(e.recorded, e.heard) }

func (e expectation) isSettled() bool {
	return areAmong(e.unheard, e.ofCluster) && areAmong(e.ofCluster, slices.Concat(e.heard, e.unheard))
}

func areAmong(some, all archival.Places) bool {
	return !slices.ContainsFunc(some, func(place uint64) bool { return !slices.Contains(all, place) })
}

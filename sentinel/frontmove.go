package sentinel

import (
	"slices"

	"valkey/protocol/checkin"
	"valkey/sentinel/frontports"
	"valkey/sentinel/monitor"
)

// rehearseMove has the front ports of a primary try the destinations of its move, if it has one.
func (f *frontDesks) rehearseMove(name string) {
	if _, destinations := f.s.monitor.Destinations(name); len(destinations) > 0 && f.byName[name] != nil {
		f.byName[name].registry.Retry(f.s.now())
		f.refresh(f.byName[name])
	}
}

// noteCarrier keeps the monitor aware of the front ports that would carry sessions to an old server.
func (f *frontDesks) noteCarrier(d *frontDesk, report *checkin.Report) {
	if now := f.s.now(); report.CarriesMove && now-d.carriedAt >= checkin.HoldMin {
		d.carriedAt = now
		f.s.step(monitor.Carried{Name: d.name})
	}
}

// addMove adds the destinations of a move to scene, and takes them off the roster while the registry wants that.
func (f *frontDesks) addMove(d *frontDesk, scene *frontports.Scene) {
	task, destinations := f.s.monitor.Destinations(d.name)
	scene.Task = task
	for _, a := range destinations {
		scene.Destinations = append(scene.Destinations, dialable(a))
	}
	if task == "go-back" && len(destinations) > 0 {
		d.roster.WayBack = scene.Destinations[0]
	}
	d.isWithdrawing = d.registry.IsWithdrawing(f.s.now())
	if d.isWithdrawing {
		isDestination := func(a string) bool { return slices.Contains(scene.Destinations, a) }
		d.roster.Servers = slices.DeleteFunc(slices.Clone(d.roster.Servers), isDestination)
	}
}

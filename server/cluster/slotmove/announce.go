package slotmove

import (
	"errors"
	"slices"

	"valkey/server/cluster/slotjob"
	"valkey/server/engine/observe"
)

// announce notifies the engine's observers about the jobs that have begun or ended since it last ran.
func (m *Mover) announce() {
	observers := &m.Engine.Observers
	if !observers.WantAnnouncements() {
		m.announced = nil
		return
	}
	for _, j := range m.announced {
		if j.Ended() {
			observers.Announce(announcementOf(j))
		}
	}
	m.announced = slices.DeleteFunc(m.announced, (*slotjob.Job).Ended)
	for _, j := range m.rules.All() {
		if !j.Ended() && !slices.Contains(m.announced, j) {
			m.announced = append(m.announced, j)
			observers.Announce(announcementOf(j))
		}
	}
}

func announcementOf(j *slotjob.Job) observe.Announcement {
	begins, ended := observe.ImportBegins, observe.ImportEnded
	if j.Export {
		begins, ended = observe.ExportBegins, observe.ExportEnded
	}
	a := observe.Announcement{Kind: begins, Job: j.Name, Slots: j.Ranges}
	if j.Ended() {
		a.Kind = ended
	}
	if j.Ended() && j.State != slotjob.Success {
		a.Err = errors.New(string(j.State))
	}
	return a
}

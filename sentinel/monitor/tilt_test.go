package monitor

import (
	"errors"
	"testing"
	"time"
)

// stall lets the monitor stand still for d.
func (e *stage) stall(d time.Duration) {
	e.now += d
	e.step(Tick{})
}

// hang makes the primary stop answering, and runs until it owes a reply.
func (e *stage) hang(w *watch) {
	e.live[first] = ""
	for w.fleet.Primary.PingSince == 0 {
		e.advance(time.Millisecond)
	}
}

func TestTiltEndsWithFreshReplies(t *testing.T) {
	e, _ := controlled(t)
	e.stall(time.Minute)
	e.expect("+tilt", "-tilt", "no +sdown")
	e.end(first, portRefused)
	e.stall(time.Minute)
	e.expect("+tilt", "-tilt", "no +sdown")
}

func TestTiltOutlastsRepliesToEarlierQuestions(t *testing.T) {
	e, w := controlled(t)
	e.live[first] = ""
	w.fleet.Primary.InfoSent = 0
	e.now += time.Second
	asked := e.mon.Step(Tick{}, e.now)
	e.stall(5 * time.Second)
	replies := map[string]string{"PING": "PONG", "INFO": e.infos[first]}
	for _, a := range asked {
		if s, ok := a.(Send); ok && s.Link == e.link(first) {
			e.step(Reply{Link: s.Link, Seq: s.Seq, Text: replies[s.Commands[0][0]]})
		}
	}
	if p := w.fleet.Primary; p.LastGood != e.now || p.InfoAt != e.now {
		t.Fatal("the earlier PING and INFO have not been answered")
	}
	e.advance(999 * time.Millisecond)
	e.expect("+tilt", "no -tilt")
	e.advance(time.Millisecond)
	e.expect("-tilt")
}

func TestStallIsNobodysSilence(t *testing.T) {
	e, w := controlled(t, Option{Name: "down-after-milliseconds", Value: "6000"})
	e.hang(w)
	for range 2 {
		e.advance(2 * time.Second)
		e.stall(time.Minute)
	}
	e.advance(1999 * time.Millisecond)
	e.expect("-tilt", "no +sdown")
	e.advance(time.Millisecond)
	e.expect("+sdown master", "propose Candidate")
}

func TestTiltWaitsForTheGroup(t *testing.T) {
	e, _ := controlled(t)
	e.hold = true
	e.stall(5 * time.Second)
	e.advance(10 * time.Second)
	e.hold = false
	e.step(Confirmed{ID: e.held[0].(Confirmed).ID, Err: errors.New("no quorum")})
	e.expect("+tilt", "no -tilt")
	e.advance(100 * time.Millisecond)
	e.expect("-tilt")
}

func TestTiltLastsItsPeriodWithoutAMajority(t *testing.T) {
	for name, standing := range map[string]Standing{
		"no group":   {},
		"no contact": {Formed: true, Members: []string{"S1", "S2", "S3"}},
	} {
		t.Run(name, func(t *testing.T) {
			e, _ := controlled(t)
			e.step(standing)
			e.stall(5 * time.Second)
			e.advance(30*time.Second - time.Millisecond)
			e.expect("+tilt", "no -tilt")
			e.advance(time.Millisecond)
			e.expect("-tilt")
		})
	}
}

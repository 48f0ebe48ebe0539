package mux_test

import (
	"strings"
	"testing"
	"time"

	"valkey/protocol/mux"
)

const (
	pingFrame = "P\x00\x00\x00\x00\x00\x00\x00\x10" + "\x00\x00\x00\x00\x00\x00\x00\x07\x00\x00\x00\x64\x00\x00\x03\xe8"
	pongFrame = "G\x00\x00\x00\x00\x00\x00\x00\x00"
	dropFrame = "Z\x00\x00\x00\x00\x00\x00\x00\x08" + "\x00\x00\x00\x00\x00\x00\x00\x07"
)

func TestResponder(t *testing.T) {
	const period = 100 * time.Millisecond
	var r mux.Responder
	var o mux.Outbox
	if r.Sweep(&o, time.Hour) || r.IsCutOff(0) {
		t.Error("a front port without pings gets a pong, or loses its link")
	}

	o.Ping(mux.Ping{Name: 7, Period: period, Unreachable: time.Second})
	ping, _, err := new(mux.Decoder).Next([]byte(pingFrame))
	if err != nil {
		t.Fatal(err)
	}
	r.Answer(&o, ping)
	if got := string(mux.AppendDrop(o.Next(mux.InitialWindow), 7)); got != pingFrame+pongFrame+dropFrame {
		t.Errorf("the frames are written as %q", got)
	}
	if r.IsCutOff(time.Second-1) || !r.IsCutOff(time.Second) {
		t.Error("the front port's limit for acknowledgements does not apply")
	}

	r.Delay = time.Second
	if r.IsCutOff(2*time.Second - 1) {
		t.Error("a congested link is cut off")
	}
	r.Delay = 0

	now := 2 * time.Hour
	if !r.Sweep(&o, now) || r.IsCutOff(0) {
		t.Error("a server that was busy sends no pong, or blames the link")
	}
	for range time.Minute / period {
		now += period
		r.Sweep(&o, now)
	}
	if !r.IsCutOff(0) {
		t.Error("a silent link is never cut off")
	}
	const idle = time.Minute / 2
	if r.IsDead(&o, 0, idle) || r.IsDead(&o, idle, 0) || r.IsDead(&o, idle, 2*idle) || !r.IsDead(&o, idle, idle) {
		t.Error("the link does not end when TCP's keepalive would end a connection")
	}
	o.AllowMigration()
	o.Reject(1, []byte("a reply"))
	if r.IsDead(&o, idle, idle) {
		t.Error("the link ends although a reply is on its way")
	}
	r.Hear(&o, now)
	if r.IsCutOff(0) {
		t.Error("a link that is heard again stays cut off")
	}
}

func frameOf(t *testing.T, text string) *mux.Frame {
	t.Helper()
	f, _, err := new(mux.Decoder).Next([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func drain(o *mux.Outbox) string {
	batch := string(o.Next(mux.InitialWindow))
	o.Sent(len(batch))
	return batch
}

func TestInputOfACutOffLinkWaitsForTheAnswerToTheLastChallenge(t *testing.T) {
	const challengeFrame = "Q\x00\x00\x00\x00\x00\x00\x00"
	var r mux.Responder
	var o mux.Outbox
	s := mux.NewStream(1, nil)
	r.Answer(&o, frameOf(t, pingFrame))
	r.IsCutOff(time.Second)
	if r.Hear(&o, 1) || s.Hold(&r, []byte("a")) || r.IsCutOff(0) {
		t.Fatal("a front port that knows no challenges is held up")
	}
	r.TakeAnswer(frameOf(t, challengeFrame+"\x00"))
	for range 2 {
		r.IsCutOff(time.Second)
		r.Hear(&o, 1)
		r.Hear(&o, 1)
	}
	if got := drain(&o); got != pongFrame+challengeFrame+"\x01"+challengeFrame+"\x02" {
		t.Errorf("two outages bring the frames %q", got)
	}
	if s.HoldEnd() || !s.Hold(&r, []byte("b")) || !s.HoldEnd() {
		t.Error("the end is not held exactly if it follows held bytes")
	}
	isBack := r.TakeAnswer(frameOf(t, challengeFrame+"\x01"))
	if b, _ := s.Release(&r); isBack || b != nil || !r.IsCutOff(0) {
		t.Error("an answer from before the last outage counts")
	}
	isBack = r.TakeAnswer(frameOf(t, challengeFrame+"\x02"))
	if b, hasEnded := s.Release(&r); !isBack || string(b) != "b" || !hasEnded || r.IsCutOff(0) {
		t.Errorf("the last answer releases %q, %v", b, hasEnded)
	}
}

func TestPaddingIsAnsweredAllAtOnce(t *testing.T) {
	var r mux.Responder
	var front, server mux.Outbox
	var frames mux.Decoder
	front.Pad(mux.Ping{Name: 7, Period: time.Second})
	for rest := []byte(drain(&front)); len(rest) > 0; {
		if server.Len() > 0 {
			t.Fatal("a part is answered")
		}
		var f *mux.Frame
		f, rest, _ = frames.Next(rest)
		r.Answer(&server, f)
	}
	if got := drain(&server); got != strings.Repeat(pongFrame, mux.PaddingPongs) {
		t.Errorf("the answer has %d bytes", len(got))
	}
}

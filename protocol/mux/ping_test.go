package mux_test

import (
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

	now := 2 * time.Hour
	if !r.Sweep(&o, now) || r.IsCutOff(0) {
		t.Error("a server that was busy sends no pong, or blames the link")
	}
	for range mux.SilenceMax / period {
		now += period
		r.Sweep(&o, now)
	}
	if !r.IsCutOff(0) {
		t.Error("a silent link is never cut off")
	}
	const idle = mux.SilenceMax / 2
	if r.IsDead(&o, 0, idle) || r.IsDead(&o, idle, 0) || r.IsDead(&o, idle, 2*idle) || !r.IsDead(&o, idle, idle) {
		t.Error("the link does not end when TCP's keepalive would end a connection")
	}
	o.AllowMigration()
	o.Reject(1, []byte("a reply"))
	if r.IsDead(&o, idle, idle) {
		t.Error("the link ends although a reply is on its way")
	}
	r.Hear(now)
	if r.IsCutOff(0) {
		t.Error("a link that is heard again stays cut off")
	}
}

package sockets

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestOnlyUnansweredPacketsAreSilence(t *testing.T) {
	for name, c := range map[string]struct {
		repeats, probes uint8
		backoff         uint8 // This counts the probes after which the kernel has doubled its pause.
		sentMs, heardMs uint32
		window, unsent  uint32
		wantMs          int64
	}{
		"first transmission":              {sentMs: 150, heardMs: 9000},
		"lost packets":                    {repeats: 3, sentMs: 300, heardMs: 1700, wantMs: 1700},
		"one loss after a long rest":      {repeats: 1, sentMs: 150, heardMs: 9000, wantMs: 350},
		"one direction lost":              {repeats: 3, sentMs: 300, window: 1000, wantMs: 1700},
		"closed window":                   {probes: 1, sentMs: 9000, heardMs: 5000},
		"no route":                        {probes: 1, backoff: 1, heardMs: 3000, window: 9, unsent: 9, wantMs: 200},
		"a full queue":                    {probes: 2, sentMs: 3000, heardMs: 3000, window: 9, unsent: 9},
		"lost probes":                     {probes: 3, sentMs: 9000, heardMs: 5000, wantMs: 5000},
		"a peer without room answers":     {repeats: 5, sentMs: 3000, heardMs: 2990},
		"that answer is still on the way": {repeats: 5, sentMs: 4, heardMs: 3200},
	} {
		info := &unix.TCPInfo{
			Retransmits: c.repeats, Backoff: c.repeats + c.backoff, Rto: 200_000 << c.repeats, Probes: c.probes,
			Snd_wnd: c.window, Notsent_bytes: c.unsent,
			Last_data_sent: c.sentMs, Last_ack_recv: c.heardMs, Last_data_recv: c.heardMs,
		}
		if got := silenceOf(info); got.Milliseconds() != c.wantMs {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestOnlyBytesThatTCPWouldSendCannotBeSent(t *testing.T) {
	for name, c := range map[string]struct {
		info unix.TCPInfo
		want bool
	}{
		"no route":         {unix.TCPInfo{Notsent_bytes: 9, Snd_wnd: 65536}, true},
		"nothing to send":  {info: unix.TCPInfo{Snd_wnd: 65536}},
		"packets in order": {info: unix.TCPInfo{Notsent_bytes: 9, Snd_wnd: 65536, Unacked: 10}},
		"a busy peer":      {info: unix.TCPInfo{Notsent_bytes: 9000, Snd_wnd: 128}},
	} {
		c.info.Snd_mss = 1448
		if cannotSend(&c.info) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

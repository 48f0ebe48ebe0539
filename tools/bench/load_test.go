package main

import (
	"strings"
	"testing"
	"time"
)

func TestPercentile(t *testing.T) {
	var r result
	for i := range 1000 {
		r.latency = append(r.latency, time.Duration(1000-i))
	}
	for p, want := range map[float64]time.Duration{0: 1, 0.5: 501, 0.999: 1000, 1: 1000} {
		if got := r.percentile(p); got != want {
			t.Errorf("%v: got %d, want %d", p, got, want)
		}
	}
}

func TestRequestDigits(t *testing.T) {
	for want, c := range map[string]command{
		"*2\r\n$3\r\nGET\r\n$16\r\nkey:000000000042\r\n":                  get(7),
		"*3\r\n$3\r\nSET\r\n$16\r\nkey:000000000042\r\n$7\r\nxxxxxxx\r\n": set(7),
	} {
		b, at := c.request()
		setDigits(b[at:], 42)
		if string(b) != want {
			t.Errorf("got %q, want %q", b, want)
		}
	}
	if b, at := (command{words: []string{"PING"}}).request(); string(b) != "*1\r\n$4\r\nPING\r\n" || at >= 0 {
		t.Errorf("got %q with a key at %d", b, at)
	}
}

func TestNumbersOfCommand(t *testing.T) {
	one, digits := (&times{command: "ZADD a # m:#"}).encode()
	for i, at := range digits {
		setDigits(one[at:], 41+i)
	}
	want := "*4\r\n$4\r\nZADD\r\n$1\r\na\r\n$12\r\n000000000041\r\n$14\r\nm:000000000042\r\n"
	if string(one) != want {
		t.Errorf("got %q", one)
	}
}

func TestCSVRate(t *testing.T) {
	const head = "\"test\",\"rps\",\"avg_latency_ms\"\n"
	if got, err := csvRate(head + "\"GET key:__rand_int__\",\"123456.50\",\"0.2\"\n"); err != nil || got != 123456.5 {
		t.Errorf("%v, %v", got, err)
	}
	for _, bad := range []string{"", head, "Could not connect"} {
		if got, err := csvRate(bad); err == nil {
			t.Errorf("%q is %v", bad, got)
		}
	}
}

func TestReport(t *testing.T) {
	ours := newSide("ours", "", "")
	valkey := newSide("Valkey", "", "")
	redis := newSide("Redis", "", "")
	for _, v := range []float64{3, 1, 2} {
		ours.add("GET", v)
		valkey.add("GET", 2*v)
	}
	got := strings.Join(strings.Fields(report([]*side{ours, valkey, redis})), " ")
	if want := "| work | ours | ÷ Valkey | ÷ Redis | |---|--:|--:|--:| | GET | 2.00 | 0.50 | – |"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

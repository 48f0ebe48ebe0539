package monitor

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// TestPasswordGoesOnlyToNamedAddresses checks where auth-pass is sent when a stock sentinel, which any client that may
// PUBLISH can imitate, first agrees on the primary and then names another one.
func TestPasswordGoesOnlyToNamedAddresses(t *testing.T) {
	const outsider, named = "10.0.1.9:26379", "10.0.0.7"
	repoint := func(e *stage) {
		e.infos["10.0.0.2:6379"] = strings.Replace(e.infos["10.0.0.2:6379"], "10.0.0.1", named, 1)
	}
	for name, c := range map[string]struct {
		// host is the new primary that the outside sentinel names.
		host    string
		prepare func(*stage)
		// want is the address that gets the password; "" for none.
		want string
	}{
		"healthy fleet": {named, func(*stage) {}, ""},
		"dead fleet": {named, func(e *stage) {
			e.live["10.0.0.1:6379"], e.live["10.0.0.2:6379"] = "", ""
		}, ""},
		"no majority":          {named, func(e *stage) { e.step(Standing{Formed: true}) }, ""},
		"a replica follows it": {named, repoint, named + ":6379"},
		"by a name of its own": {"rebound.example", func(e *stage) {
			repoint(e)
			e.step(Resolved{Host: "rebound.example", IP: named})
		}, named + ":6379"},
		"the outsider has logged in": {named, func(e *stage) {
			e.step(Standing{Formed: true, Leader: "S1", InContact: true, Members: []string{"S1"}, PeersLogIn: true})
		}, named + ":6379"},
	} {
		t.Run(name, func(t *testing.T) {
			e, _ := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
			e.step(SetPrimary{Name: "m", Options: []Option{{Name: "auth-pass", Value: "secret"}}})
			e.live[outsider], e.infos["probe "+outsider] = "PONG", "-ERR unknown subcommand"
			announce := func(host, epoch string) {
				e.infos["view "+outsider] = "ip:" + host + "\r\nport:6379\r\nquorum:2\r\nconfig-epoch:" + epoch
				for range 20 {
					e.step(HelloHeard{Payload: "10.0.1.9,26379,S9," + epoch + ",m," + host + ",6379," + epoch})
					e.advance(2 * time.Second)
				}
			}
			announce("10.0.0.1", "0")
			e.quiet = nil
			c.prepare(e)
			announce(c.host, "1")

			var got []string
			for _, line := range e.out {
				words := strings.Fields(line)
				known := len(words) > 1 && (words[1] == "10.0.0.1:6379" || words[1] == "10.0.0.2:6379")
				if words[0] == "connect" && strings.Contains(line, "secret") && !known {
					got = append(got, words[1])
				}
			}
			if got := strings.Join(slices.Compact(got), " "); got != c.want {
				t.Errorf("the password went to %q, want %q", got, c.want)
			}
			warned := slices.ContainsFunc(e.out, func(line string) bool { return strings.HasSuffix(line, "[unknown-address]") })
			if c.want == "" && !warned {
				t.Error("the log does not say why the outsider is not followed")
			}
		})
	}
}

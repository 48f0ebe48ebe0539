package link

import (
	"testing"
	"time"

	"valkey/protocol/syncset"
)

// TestGoldenGrants pins the wire format of a strict primary's heartbeats, and of the acknowledgements that grant it a
// lease. Older releases know only the forms for a lease of full length.
func TestGoldenGrants(t *testing.T) {
	const short = 200 * time.Millisecond
	for text, want := range map[string]Beat{
		":77\r\n":               {News: 77, Lease: syncset.Lease},
		":-1\r\n":               {News: -1, Lease: syncset.Lease},
		"+77 200\r\n":           {News: 77, Lease: short},
		"+77 1000 ab\r\n":       {News: 77, Lease: syncset.Lease, SlowRequest: "ab"},
		"+77 1000;80 0\r\n":     {News: 77, Lease: syncset.Lease, Acked: 80},
		"+77 200 ab;80 200\r\n": {News: 77, Lease: short, SlowRequest: "ab", Acked: 80, Owed: short},
	} {
		if got, ok := parseBeat([]byte(text)); !ok || got != want || string(want.wire()) != text {
			t.Errorf("%q is read as %v, and written as %q", text, got, want.wire())
		}
	}
	for _, bad := range []string{
		"\n", "+77\r\n", ":77 200\r\n", "+77 0\r\n", "+77 1001\r\n", "+x 200\r\n", "-NO\r\n",
		"+77 200;\r\n", "+77 200;80 -1\r\n",
	} {
		if got, ok := parseBeat([]byte(bad)); ok {
			t.Errorf("%q is read as %v", bad, got)
		}
	}
	for lease, want := range map[time.Duration][]byte{
		syncset.Lease: command(nil, "REPLCONF", "ACK", "77", "SYNC", "r"),
		short:         command(nil, "REPLCONF", "ACK", "77", "SYNC", "r", "LEASE", "200"),
	} {
		if got := appendSyncAck(nil, "r", 77, lease); string(got) != string(want) {
			t.Errorf("an acknowledgement is written as %q, want %q", got, want)
		}
	}
}

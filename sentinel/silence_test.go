package sentinel_test

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// A server and a sentinel accept connections and never answer. Every kind of connection to them must be redialled.
func TestSilentConnectionsAreReplaced(t *testing.T) {
	t.Parallel()
	serverPort, serverHears := stock(t, "")
	peerPort, peerHears := stock(t, "")
	s := start(t, fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2", serverPort), "sentinel down-after-milliseconds m 400",
		fmt.Sprintf("sentinel known-sentinel m 127.0.0.1 %d %s", peerPort, otherID))
	if got := say(s.client(), "SENTINEL DEBUG min-link-reconnect-period 200 publish-period 200"); got != "OK" {
		t.Fatal(got)
	}
	missing := map[string]int{"server -cmd": 2, "server -pubsub": 2, "sentinel -cmd": 2, "sentinel QUORUM LINK": 2}
	for limit := time.After(patience); len(missing) > 0; {
		var from, words string
		select {
		case words = <-serverHears:
			from = "server "
		case words = <-peerHears:
			from = "sentinel "
		case <-limit:
			t.Fatalf("not made again: %v", missing)
		}
		for kind := range missing {
			if first, ok := strings.CutPrefix(kind, from); ok && strings.HasSuffix(words, first) {
				missing[kind]--
				if missing[kind] == 0 {
					delete(missing, kind)
				}
			}
		}
	}
}

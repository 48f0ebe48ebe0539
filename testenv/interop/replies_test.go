//go:build compat

package interop

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	"valkey/testenv"
	"valkey/testenv/calls"
)

// keyName matches the keys of generated calls.
var keyName = regexp.MustCompile(`^[a-z-]+:\d$`)

// exchange is a generated call, with the position of its requests in the pipeline that is sent.
type exchange struct {
	call []any
	keys []string
	// from and to delimit the requests that produce the call's reply. OBJECT ENCODING of each key follows them.
	from, to int
}

// sameReplies sends calls to both servers. After each call it compares the replies, and the encodings of the call's
// keys. A call that may block is sent in a transaction, RESTORE gets what the other server has dumped, and scans come
// last.
func sameReplies(t *testing.T, ours, theirs *testenv.Client, batch [][]any) {
	t.Helper()
	exchanges, sent, scans := arrange(batch)
	toOurs, toTheirs := withPayloads(sent, theirs), withPayloads(sent, ours)
	a, b := ours.Pipeline(toOurs...), theirs.Pipeline(toTheirs...)
	// apart holds the keys whose encoding only Valkey has converted, and the keys derived from them.
	apart := map[string]bool{}
	for _, e := range exchanges {
		for i := e.from; i < e.to; i++ {
			if x, y := plain(e.call, a[i]), plain(e.call, b[i]); x != y {
				t.Errorf("%.40q\n ours   %.400s\n valkey %.400s", e.call, x, y)
			}
		}
		excused := slices.ContainsFunc(e.keys, func(key string) bool { return apart[key] })
		for i, key := range e.keys {
			x, y := a[e.to+i], b[e.to+i]
			if x == y {
				continue
			}
			if !excused && (x != "listpack" || !convertsInVain(e.call, b[e.to-1])) {
				t.Errorf("%.40q = %.40v leaves %s as %v, in Valkey as %v", e.call, b[e.to-1], key, x, y)
			}
			apart[key] = true
		}
	}
	for key := range apart {
		if payload, ok := ours.Do("DUMP", key).(string); ok {
			ours.Do("RESTORE", key, 0, payload, "REPLACE")
			theirs.Do("RESTORE", key, 0, payload, "REPLACE")
		}
	}
	for _, call := range scans {
		if x, y := scanAll(ours, call), scanAll(theirs, call); !slices.Equal(x, y) {
			t.Errorf("%.40q\n ours   %.40q\n valkey %.40q", call, x, y)
		}
	}
}

// arrange returns the requests to send for batch. Scans are returned separately.
func arrange(batch [][]any) (exchanges []exchange, sent, scans [][]any) {
	for _, call := range batch {
		e := exchange{call: call, from: len(sent)}
		switch name := call[0].(string); {
		case slices.Contains(calls.Scans, name):
			scans = append(scans, call)
			continue
		case slices.Contains(calls.Blocking, name), has(call, "block"):
			sent = append(sent, []any{"multi"}, call, []any{"exec"})
		default:
			sent = append(sent, call)
		}
		e.to = len(sent)
		for _, word := range call {
			if key := word.(string); keyName.MatchString(key) {
				e.keys, sent = append(e.keys, key), append(sent, []any{"object", "encoding", key})
			}
		}
		exchanges = append(exchanges, e)
	}
	return exchanges, sent, scans
}

// convertsInVain reports whether Valkey may convert a listpack to another encoding for this call, although the call
// does not change the value. This server keeps the listpack.
func convertsInVain(call []any, reply any) bool {
	_, failed := reply.(testenv.Error)
	switch call[0] {
	case "sort", "sort_ro":
		return true
	case "linsert":
		return reply == int64(-1)
	case "lset":
		return failed
	case "zadd", "geoadd":
		return has(call, "xx")
	}
	return false
}

// withPayloads replaces the key name in each RESTORE's payload position with that key's DUMP. A missing key gives an
// invalid payload.
func withPayloads(batch [][]any, from *testenv.Client) [][]any {
	batch = slices.Clone(batch)
	for i, call := range batch {
		if call[0] != "restore" {
			continue
		}
		if payload, ok := from.Do("DUMP", call[3]).(string); ok {
			batch[i] = slices.Clone(call)
			batch[i][3] = payload
		}
	}
	return batch
}

// scanAll runs a scan from its beginning to its end. It returns what was found, sorted and each once, or the error.
func scanAll(c *testenv.Client, call []any) (found []string) {
	cursor, width := 2, 1
	if call[0] == "scan" {
		cursor = 1
	}
	if call[0] == "hscan" && !has(call, "novalues") || call[0] == "zscan" && !has(call, "noscores") {
		width = 2
	}
	call = slices.Clone(call)
	call[cursor] = "0"
	for {
		reply := c.Do(call...)
		page, ok := reply.([]any)
		if !ok {
			return []string{fmt.Sprint(reply)}
		}
		for element := range slices.Chunk(page[1].([]any), width) {
			found = append(found, fmt.Sprint(element))
		}
		call[cursor] = page[0]
		if page[0] == "0" {
			slices.Sort(found)
			return slices.Compact(found)
		}
	}
}

package frontsim

import (
	"bytes"
	"strconv"
	"time"
)

// request is one command of a client. On the wire it is a line: its verb, some padding, the marker and its number.
// Its reply is a line with a plus and that number.
type request struct {
	number     int
	connection *connection
	sentAt     time.Duration
	// reachedAt is when it first arrived at a server's kernel, and ranAt when it first ran. Each is 0 until then.
	reachedAt, ranAt time.Duration
}

// verb is the first byte of a request.
type verb byte

const (
	verbWrite     verb = 'w'
	verbPop       verb = 'p' // blocks until the next job
	verbSubscribe verb = 's'
)

// marker lets a tap find the requests among a link's bytes.
const marker = "request#"

func (r *request) line(v verb, paddingBytes int) []byte {
	line := append([]byte{byte(v)}, bytes.Repeat([]byte{'.'}, paddingBytes)...)
	line = strconv.AppendInt(append(line, marker...), int64(r.number), 10)
	return append(line, '\n')
}

// numberOf returns the number in a request's line.
func numberOf(line []byte) int {
	number, _ := strconv.Atoi(string(line[bytes.LastIndexByte(line, '#')+1 : len(line)-1]))
	return number
}

// newTap returns a function that notes when requests arrive on a connection, whatever the server then does with them.
func (w *world) newTap() func([]byte) {
	const tailBytes = len(marker) + 10
	var seen []byte
	return func(b []byte) {
		seen = append(seen, b...)
		for rest := seen; ; {
			_, after, isFound := bytes.Cut(rest, []byte(marker))
			digits, next, isWhole := bytes.Cut(after, []byte("\n"))
			if !isFound || !isWhole {
				break
			}
			if number, err := strconv.Atoi(string(digits)); err == nil && w.requests[number].reachedAt == 0 {
				w.requests[number].reachedAt = w.Now
			}
			rest = next
		}
		seen = append(seen[:0], seen[max(len(seen)-tailBytes, 0):]...)
	}
}

package link

import (
	"bytes"
	"strings"
	"testing"

	"valkey/frontend/resp"
)

func TestBigArgumentsOfTheStreamArriveInLoans(t *testing.T) {
	big := strings.Repeat("0123456789", 200_000)
	var wire []byte
	for _, args := range [][]string{
		{"PING"}, {"SET", "a", big}, {"SET", "b", big, "NX"}, {"MSET", "a", big, "b", big}, {"PING"},
	} {
		wire = resp.AppendCommand(wire, args...)
	}
	var place *byte // place is the address at which the argument should land in the last buffer that was lent.
	out, inPlace := 0, 0
	s := stream{in: &input{from: bytes.NewReader(wire)}, lend: func(head, n int) ([]byte, func()) {
		buf := make([]byte, head+n+100)
		place = &buf[head]
		out++
		return buf, func() { clear(buf); out-- }
	}}
	var got []byte
	for b, err := s.next(); err == nil; b, err = s.next() {
		for _, c := range b.Commands {
			got = resp.AppendCommand(got, c.Argv...)
			if len(c.Argv) > 2 && &c.Argv[2][0] == place {
				inPlace++
			}
		}
	}
	if !bytes.Equal(got, wire) || inPlace != 2 || out != 0 {
		t.Errorf("%d of %d bytes came, %d arguments in place; %d loans are out", len(got), len(wire), inPlace, out)
	}
}

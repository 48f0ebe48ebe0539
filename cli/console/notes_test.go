package console

import (
	"bytes"
	"strings"
	"testing"
	"testing/iotest"

	"valkey/frontend/resp"
)

// AOF annotations are dropped and values that look like them are kept, however the input is split into reads.
func FuzzPipeLeavesOutNotes(f *testing.F) {
	f.Add("\r\n#CK:0123abcd\r\n", "PING\r\n# comment\r\n")
	f.Add(strings.Repeat("#RH:1 2\r\n", 20_000), "*1\r\n$x\r\n#TS:1\r\n")
	f.Add("", "*2\r\n$9\r\ncut")
	f.Fuzz(func(t *testing.T, value, rest string) {
		command := string(resp.AppendCommand(nil, "SET", "#TS:1", value))
		input := "#TS:1\r\n" + command + "#RH:5 7\r\n#CK:\r\nPING\n#BASE:3\n" + command + "#CK:0123abcd\r\n"
		var out bytes.Buffer
		err := copyWithoutNotes(&out, iotest.HalfReader(strings.NewReader(input+rest)))
		tail, ok := strings.CutPrefix(out.String(), command+"PING\n"+command)
		mayHaveNote := strings.Contains(rest, "#") && !strings.HasPrefix(rest, "*1\r\n$x\r\n")
		if err != nil || !ok || tail != rest && !mayHaveNote {
			t.Errorf("%.200q becomes %.200q: %v", input+rest, out.String(), err)
		}
	})
}

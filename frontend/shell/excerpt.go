package shell

import (
	"bytes"
	"fmt"
)

// excerptBytes is how much of a malformed request goes into the log.
const excerptBytes = 128

// Excerpt formats the beginning and the end of a client's input for the log, or a placeholder if hide is set.
func Excerpt(b []byte, hide bool) string {
	if hide {
		return "*redacted*"
	}
	if len(b) < excerptBytes {
		return "'" + printable(b) + "'"
	}
	return fmt.Sprintf("'%s' (... more %d bytes ...) '%s'", printable(b[:excerptBytes/2]), len(b)-excerptBytes,
		printable(b[len(b)-excerptBytes/2:]))
}

// printable replaces every byte that is not printable ASCII.
func printable(b []byte) string {
	out := bytes.Clone(b)
	for i, c := range out {
		if c < ' ' || c > '~' {
			out[i] = '.'
		}
	}
	return string(out)
}

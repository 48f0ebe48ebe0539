package client

import (
	"os"
	"strings"
	"unsafe"
)

// Hide overwrites a command-line argument with asterisks, so that other users cannot see it in the process list, and
// returns a copy of it. This works because Linux shows the original argv memory, into which the strings of os.Args
// point.
func Hide(word string) string {
	kept := strings.Clone(word)
	for _, arg := range os.Args {
		if arg != "" && unsafe.StringData(arg) == unsafe.StringData(word) {
			letters := unsafe.Slice(unsafe.StringData(arg), len(arg))
			for i := range letters {
				letters[i] = '*'
			}
		}
	}
	return kept
}

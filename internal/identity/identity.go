// Package identity lets a process recognize another one without a login. The asker picks a random challenge, and keeps
// the answer. Only the same process can give that answer again, since it derives from a secret that never leaves it.
//
// The question is a form of QUIT, which needs no password and no permission. Valkey ignores its arguments, and so
// counts no error.
package identity

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

const (
	word   = "IDENTIFY"
	prefix = "IDENTITY "
	// ReplyBytes is the length of an answer on the wire.
	ReplyBytes = len("+"+prefix+"\r\n") + 2*sha256.Size
)

// Question returns the request for a challenge.
func Question(challenge string) []byte {
	return fmt.Appendf(nil, "*3\r\n$4\r\nQUIT\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(word), word, len(challenge), challenge)
}

// IsQuestion reports whether argv is a [Question].
func IsQuestion(argv [][]byte) bool {
	return len(argv) == 3 && string(argv[1]) == word && bytes.EqualFold(argv[0], []byte("quit"))
}

// Answer returns the text of the status reply to the question in argv.
func Answer(secret string, argv [][]byte) string {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write(argv[2])
	return prefix + hex.EncodeToString(mac.Sum(nil))
}

// IsAnswer reports whether a reply line identifies its sender, which OK and errors do not.
func IsAnswer(line string) bool {
	return len(line) == ReplyBytes && strings.HasPrefix(line, "+"+prefix)
}

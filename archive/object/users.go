package object

import (
	"bufio"
	"errors"
	"io"
	"strings"
)

// ReadUsers returns the content of an object that is named by [Users].
func ReadUsers(content *bufio.Reader) (string, error) {
	var text strings.Builder
	// The object does not have its name, so this is all that tells it from others.
	if head, _ := content.Peek(len("user ")); string(head) != "user " && string(head) != "role " {
		return "", errors.New("it is not a list of users")
	}
	_, err := io.Copy(&text, content)
	return text.String(), err
}

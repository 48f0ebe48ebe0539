package console

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"valkey/frontend/resp"
	"valkey/internal/textfile"
)

// dotFile returns the path in the first of variables that is set, or else name in the home folder. It returns "" if no
// file is to be used: the variable says /dev/null, or there is no home folder.
func dotFile(name string, variables ...string) string {
	for _, v := range variables {
		if path := os.Getenv(v); path == os.DevNull {
			return ""
		} else if path != "" {
			return path
		}
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, name)
}

// readText reads a hand-written text file, and decodes it with package textfile.
func readText(name string) (string, error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	return textfile.Decode(data)
}

// historyMax is how many of the history file's last lines are loaded.
const historyMax = 1000

// history holds the lines that the user has typed. It appends them to a file, except those that may contain a password.
type history struct {
	lines []string
	file  string
	errs  io.Writer
}

func openHistory(errs io.Writer) *history {
	h := &history{file: dotFile(".valkeycli_history", "VALKEYCLI_HISTFILE", "REDISCLI_HISTFILE"), errs: errs}
	text, _ := readText(h.file) // The file may not exist yet; other errors surface on writing.
	for _, line := range textfile.Lines(text) {
		h.lines = append(h.lines, line)
		if len(h.lines) == 2*historyMax {
			h.lines = slices.Clone(h.lines[historyMax:])
		}
	}
	h.lines = h.lines[max(len(h.lines)-historyMax, 0):]
	return h
}

func (h *history) add(line string) {
	if line == "" || len(h.lines) > 0 && h.lines[len(h.lines)-1] == line {
		return
	}
	h.lines = append(h.lines, line)
	if h.file == "" || isSecretLine(line) {
		return
	}
	f, err := os.OpenFile(h.file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = fmt.Fprintln(f, line)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		fmt.Fprintf(h.errs, "Cannot save the history: %v\n", err)
		h.file = ""
	}
}

// secretWords lists, for each command, the arguments that are followed by a password or a user name.
var secretWords = map[string][]string{
	"hello":   {"auth"},
	"migrate": {"auth", "auth2"},
	"cluster": {"auth"},
	"config": {"requirepass", "masterauth", "masteruser", "primaryauth", "primaryuser", "tls-key-file-pass",
		"tls-client-key-file-pass", "tls-alt-key-file-pass"},
	"sentinel": {"auth-pass", "auth-user", "sentinel-pass", "sentinel-user"},
	"acl":      {"setuser", "getuser", "deluser"},
}

// isSecretLine reports whether a line may contain a password. A line that cannot be parsed counts as secret.
func isSecretLine(line string) bool {
	parts, ok := resp.SplitWords([]byte(line), nil)
	if !ok || len(parts) == 0 {
		return !ok
	}
	words := make([]string, len(parts))
	for i, p := range parts {
		words[i] = string(p)
	}
	_, words, _ = repeated(words)
	return isSecret(words)
}

// isSecret tells whether a command may hold a password.
func isSecret(words []string) bool {
	name := strings.ToLower(words[0])
	return name == "auth" || slices.ContainsFunc(words[1:], func(w string) bool {
		return slices.Contains(secretWords[name], strings.ToLower(w))
	})
}

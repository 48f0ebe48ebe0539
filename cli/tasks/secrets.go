package tasks

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"

	"valkey/internal/textfile"
)

// passwordBytesMax is the longest password that servers and sentinels of all versions take.
const passwordBytesMax = 512

var errNoNewPassword = errors.New("give the new password in VALKEYCLI_NEW_AUTH (servers) or " +
	"VALKEYCLI_NEW_SENTINEL_AUTH (sentinels), or with --password-file or --sentinel-password-file")

// newPasswords returns the new passwords for the servers and the sentinels, from files, variables or a prompt. An empty
// one is to stay unchanged.
func newPasswords(r *runner) (servers, sentinels string, err error) {
	if servers, err = readPassword(r.opts.passwordFile, "VALKEYCLI_NEW_AUTH"); err != nil {
		return "", "", err
	}
	if sentinels, err = readPassword(r.opts.sentinelPasswordFile, "VALKEYCLI_NEW_SENTINEL_AUTH"); err != nil {
		return "", "", err
	}
	if servers == "" && sentinels == "" && r.ui.Terminal {
		servers, err = askTwice(r, "servers")
		if err == nil && !r.shell.SharedPassword {
			sentinels, err = askTwice(r, "sentinels")
		}
	}
	if err == nil && servers == "" && sentinels == "" {
		err = errNoNewPassword
	}
	return servers, sentinels, errors.Join(err, checkPassword(servers), checkPassword(sentinels))
}

func readPassword(file, variable string) (string, error) {
	if file == "" {
		return os.Getenv(variable), nil
	}
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(textfile.NewReader(f), 2*passwordBytesMax))
	password := strings.TrimRight(string(text), "\r\n")
	if err == nil && password == "" {
		err = fmt.Errorf("%s is empty", file)
	}
	return password, err
}

func askTwice(r *runner, whose string) (string, error) {
	first, err := r.shell.AskPassword("New password of the " + whose + " (empty keeps the present one): ")
	if err != nil || first == "" {
		return "", err
	}
	second, err := r.shell.AskPassword("Again: ")
	if err == nil && first != second {
		return "", errors.New("the two entries differ")
	}
	return first, err
}

func checkPassword(password string) error {
	switch {
	case len(password) > passwordBytesMax:
		return fmt.Errorf("the new password has more than %d bytes", passwordBytesMax)
	case strings.ContainsFunc(password, unicode.IsControl):
		return errors.New("the new password has more than one line, or a control character")
	case strings.TrimSpace(password) != password:
		return errors.New("the new password begins or ends with a blank")
	}
	return nil
}

package console

import (
	"bufio"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"valkey/internal/textfile"
)

func isTerminal(f *os.File) bool {
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}

// columnsDefault is the width assumed for a terminal that does not report one.
const columnsDefault = 80

func columns(f *os.File) int {
	size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	if err != nil || size.Col == 0 {
		return columnsDefault
	}
	return int(size.Col)
}

// quietKeys turns off the echo of keys; if eager, they also arrive without waiting for Enter.
func quietKeys(eager bool) (restore func()) {
	if eager {
		return withoutModes(unix.ECHO|unix.ICANON, 0)
	}
	return withoutModes(unix.ECHO, 0)
}

// rawKeys passes every key to the program as it is typed, Ctrl-C included.
func rawKeys() (restore func()) {
	return withoutModes(unix.ECHO|unix.ICANON|unix.ISIG|unix.IEXTEN, unix.ICRNL|unix.ISTRIP|unix.IXON)
}

// withoutModes clears local and input modes of the terminal at standard input, if it is one, until restore is called.
func withoutModes(local, input uint32) (restore func()) {
	fd := int(os.Stdin.Fd())
	before, err := unix.IoctlGetTermios(fd, unix.TCGETS)
	if err != nil {
		return func() {}
	}
	now := *before
	now.Lflag &^= local
	now.Iflag &^= input
	now.Cc[unix.VMIN], now.Cc[unix.VTIME] = 1, 0
	_ = unix.IoctlSetTermios(fd, unix.TCSETS, &now) // Best effort: the modes were just read, so setting them should work.
	return func() { _ = unix.IoctlSetTermios(fd, unix.TCSETS, before) }
}

// askPassword prompts on standard error, and reads a line without echo.
func askPassword(question string) (string, error) {
	fmt.Fprint(os.Stderr, question)
	restore := quietKeys(false)
	defer restore()
	line, err := bufio.NewReader(textfile.NewReader(os.Stdin)).ReadString('\n')
	fmt.Fprintln(os.Stderr)
	if line == "" && err != nil {
		return "", fmt.Errorf("no password was entered: %w", err)
	}
	return strings.TrimRight(line, "\r\n"), nil
}

// keyPressed is a pseudo-signal for a key press, so that one channel can carry both key presses and Ctrl-C.
type keyPressed struct{}

func (keyPressed) Signal()        {}
func (keyPressed) String() string { return "key pressed" }

// watchKeys sends keyPressed on tell once standard input is readable or at EOF. cancel stops the watching, and returns
// only when standard input is no longer being polled.
func watchKeys(tell chan<- os.Signal) (cancel func()) {
	r, w, err := os.Pipe()
	if err != nil {
		return func() {} // Without a pipe, key presses go unnoticed, but messages and Ctrl-C still work.
	}
	done := make(chan struct{})
	go func() { // The goroutine ends with a key press, or on cancel.
		defer close(done)
		fds := []unix.PollFd{{Fd: int32(os.Stdin.Fd()), Events: unix.POLLIN}, {Fd: int32(r.Fd()), Events: unix.POLLIN}}
		for {
			if _, err := unix.Poll(fds, -1); err != unix.EINTR {
				break
			}
		}
		if fds[0].Revents != 0 {
			select {
			case tell <- keyPressed{}:
			default: // A Ctrl-C is already queued.
			}
		}
	}()
	return func() {
		_ = w.Close() // This wakes the goroutine's poll.
		<-done
		_ = r.Close()
	}
}

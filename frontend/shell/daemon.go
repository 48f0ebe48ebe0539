package shell

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"valkey/configs"
)

const (
	// daemonVariable tells a process that Daemonize has started it.
	daemonVariable = "VALKEY_DAEMON"
	// daemonPidfile is the default pidfile of a daemonized process.
	daemonPidfile = "/var/run/valkey.pid"
	// daemonWait bounds how long the starting process waits for the server to be ready. Loading data can take minutes,
	// and init scripts expect the command to return.
	daemonWait = 5 * time.Second
	// daemonReady is what the server writes to its standard error, a pipe to the starting process, once it is ready.
	daemonReady = '\x00'
)

// InheritedTexts returns the configuration texts that the previous process has read, if Daemonize or BecomeHost has
// started this one. Otherwise the result is empty.
func InheritedTexts() (configs.Texts, error) {
	texts := configs.Texts{}
	from := passedTexts()
	switch {
	case from != nil:
		defer from.Close()
	case os.Getenv(daemonVariable) != "":
		from = os.Stdin
	default:
		return texts, nil
	}
	if err := json.NewDecoder(from).Decode(&texts); err != nil {
		return nil, fmt.Errorf("cannot read the configuration from the parent process: %w", err)
	}
	return texts, nil
}

// Daemonize implements the daemonize directive, unless there is a supervisor. The Go runtime cannot fork, so it starts
// the program again, in a new session without a terminal, and passes it the configuration texts. done is true in the
// parent, which should then exit; err is then the error that kept the server from starting. It must be called in the
// folder that the program was started in.
func Daemonize(c *configs.Config, texts configs.Texts) (done bool, err error) {
	if !c.Daemonize || supervisor(c) != "" {
		return false, nil
	}
	if os.Getenv(daemonVariable) != "" {
		c.Pidfile, c.Detached = cmp.Or(c.Pidfile, daemonPidfile), true
		return false, os.Unsetenv(daemonVariable) // Child processes may start servers of their own.
	}
	cmd, stderr, err := startAgain(texts)
	if err != nil {
		return true, fmt.Errorf("cannot start in the background: %w", err)
	}
	return true, awaitReady(cmd, stderr)
}

func startAgain(texts configs.Texts) (cmd *exec.Cmd, stderr io.Reader, err error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	cmd = &exec.Cmd{
		Path: exe, Args: os.Args, Env: append(os.Environ(), daemonVariable+"=1"),
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, nil, err
	}
	if stderr, err = cmd.StderrPipe(); err != nil {
		return nil, nil, err
	}
	if err = cmd.Start(); err != nil {
		return nil, nil, err
	}
	err = json.NewEncoder(in).Encode(texts)
	return cmd, stderr, errors.Join(err, in.Close())
}

// awaitReady returns when the server is ready or has exited, or after daemonWait.
func awaitReady(cmd *exec.Cmd, stderr io.Reader) error {
	outcome := make(chan error, 1)
	go func() { // ends once the server is ready or has exited, or with this process
		said, err := bufio.NewReader(stderr).ReadString(daemonReady)
		if err != nil {
			if err = cmd.Wait(); err != nil {
				err = errors.New(cmp.Or(strings.TrimSpace(said), "the server ended while starting: "+err.Error()))
			}
		}
		outcome <- err
	}()
	select {
	case err := <-outcome:
		return err
	case <-time.After(daemonWait):
		return nil
	}
}

// releaseParent tells the parent process that the server is ready, and redirects standard error from the parent's pipe
// to /dev/null.
func releaseParent() error {
	_, _ = os.Stderr.Write([]byte{daemonReady}) // The parent may have stopped waiting.
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer null.Close()
	return unix.Dup3(int(null.Fd()), unix.Stderr, 0)
}

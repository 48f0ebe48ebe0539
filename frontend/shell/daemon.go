package shell

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"valkey/configs"
)

const (
	// daemonVariable tells a process that Daemonize has started it.
	daemonVariable = "VALKEY_DAEMON"
	// daemonPidfile is written by a process in the background whose configuration names no other.
	daemonPidfile = "/var/run/valkey.pid"
)

// Daemonize does what the directive asks for, unless there is a supervisor. The runtime cannot fork, so the program is
// started again, in a session of its own and without a terminal; it gets the part of the configuration that came over
// standard input. Daemonize reports whether this process has thereby done its work. It must be called in the folder
// that the program was started in.
func Daemonize(c *configs.Config, stdin []byte) (done bool, err error) {
	if !c.Daemonize || supervisor(c) != "" {
		return false, nil
	}
	if os.Getenv(daemonVariable) != "" {
		c.Pidfile = cmp.Or(c.Pidfile, daemonPidfile)
		return false, os.Unsetenv(daemonVariable) // scripts may start servers of their own
	}
	if err := startAgain(stdin); err != nil {
		return true, fmt.Errorf("shell: daemonize: %w", err)
	}
	return true, nil
}

func startAgain(stdin []byte) error {
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := &exec.Cmd{
		Path: exe, Args: os.Args, Env: append(os.Environ(), daemonVariable+"=1"),
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err = cmd.Start(); err != nil {
		return err
	}
	_, err = in.Write(stdin)
	return errors.Join(err, in.Close())
}

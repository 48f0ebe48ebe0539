package shell

import (
	"cmp"
	"encoding/json"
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

// InheritedTexts gives a process that Daemonize has started what its parent has read of the configuration. For any
// other they are empty.
func InheritedTexts() (configs.Texts, error) {
	texts := configs.Texts{}
	if os.Getenv(daemonVariable) == "" {
		return texts, nil
	}
	if err := json.NewDecoder(os.Stdin).Decode(&texts); err != nil {
		return nil, fmt.Errorf("shell: daemonize: %w", err)
	}
	return texts, nil
}

// Daemonize does what the directive asks for, unless there is a supervisor. The runtime cannot fork, so the program is
// started again, in a session of its own and without a terminal; it gets the texts that the configuration was loaded
// from. Daemonize reports whether this process has thereby done its work. It must be called in the folder that the
// program was started in.
func Daemonize(c *configs.Config, texts configs.Texts) (done bool, err error) {
	if !c.Daemonize || supervisor(c) != "" {
		return false, nil
	}
	if os.Getenv(daemonVariable) != "" {
		c.Pidfile = cmp.Or(c.Pidfile, daemonPidfile)
		return false, os.Unsetenv(daemonVariable) // scripts may start servers of their own
	}
	if err := startAgain(texts); err != nil {
		return true, fmt.Errorf("shell: daemonize: %w", err)
	}
	return true, nil
}

func startAgain(texts configs.Texts) error {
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
	err = json.NewEncoder(in).Encode(texts)
	return errors.Join(err, in.Close())
}

package shell

import (
	"fmt"
	"os"
	"syscall"
	"time"
)

// RestartError is returned by a server that has shut down cleanly and wants its program to start again.
type RestartError struct{ Delay time.Duration }

func (*RestartError) Error() string { return "the server wants to be started again" }

// Exec replaces the process with the same program and arguments, in the folder that it was started in. It returns only
// if it cannot.
func (r *RestartError) Exec(dir string) error {
	time.Sleep(r.Delay)
	exe, err := os.Executable()
	if err == nil {
		err = os.Chdir(dir)
	}
	if err == nil {
		err = syscall.Exec(exe, os.Args, os.Environ())
	}
	return fmt.Errorf("cannot start again: %w", err)
}

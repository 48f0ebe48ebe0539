package shell

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"valkey/configs"
)

// textsVariable is the environment variable with the descriptor from which a process started by BecomeHost reads its
// configuration texts.
const textsVariable = "VALKEY_CONFIG_FD"

// BecomeHost replaces the process with the build that can load module libraries, if the configuration needs that build
// and it is installed. The process id, the arguments and the standard streams are preserved. It must be called in the
// folder that the program was started in, and returns nil if this process continues.
func BecomeHost(c *configs.Config, texts configs.Texts) error {
	needed := slices.ContainsFunc(c.Libraries, func(l configs.Library) bool {
		return l.Without == "" || exists(c.Dir, l.Path)
	})
	if !needed {
		return nil
	}
	host := findHost()
	if host == "" {
		return nil // The server will later say what to install.
	}
	fd, err := passTexts(texts)
	if err == nil {
		err = syscall.Exec(host, os.Args, append(os.Environ(), textsVariable+"="+strconv.Itoa(fd)))
	}
	return fmt.Errorf("cannot run %s, which loads the libraries that loadmodule names: %w", host, err)
}

func exists(dir, path string) bool {
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	_, err := os.Stat(path)
	return err == nil
}

// findHost searches for the server executable that can load module libraries, next to this program and then on PATH. It
// skips a link to this program, which would exec itself forever.
func findHost() string {
	self, err := os.Executable()
	if err != nil {
		return ""
	}
	for _, name := range []string{filepath.Join(filepath.Dir(self), configs.HostProgram), configs.HostProgram} {
		if host, err := exec.LookPath(name); err == nil && !sameFile(self, host) {
			return host
		}
	}
	return ""
}

func sameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

// passTexts writes texts to an anonymous file that survives exec. The new process cannot reread the configuration
// itself, since that may have come from a pipe.
func passTexts(texts configs.Texts) (fd int, err error) {
	data, err := json.Marshal(texts)
	if err != nil {
		return 0, err
	}
	if fd, err = unix.MemfdCreate("configuration", 0); err != nil {
		return 0, err
	}
	n, err := unix.Pwrite(fd, data, 0)
	if err == nil && n < len(data) {
		err = io.ErrShortWrite
	}
	return fd, err
}

// passedTexts returns the file in which passTexts handed the configuration to this process, or nil if this process was
// not started by BecomeHost.
func passedTexts() *os.File {
	fd, err := strconv.Atoi(os.Getenv(textsVariable))
	if err != nil {
		return nil
	}
	_ = os.Unsetenv(textsVariable) // cannot fail; unset so that a restart reads the files again
	return os.NewFile(uintptr(fd), "configuration")
}

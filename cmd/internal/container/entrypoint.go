// Package container is the entrypoint of the container image, which needs no shell. It starts what its arguments name,
// as the entrypoint of Valkey's own image does, and checks the health of what it has started.
package container

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"valkey/cmd/internal/program"
	"valkey/configs"
)

// Main execs the program that args name, or runs a health check. It returns an exit code only after a health check or a
// failure to exec.
func Main(args []string) int {
	var err error
	if len(args) == 1 && args[0] == "healthcheck" {
		err = checkHealth()
	} else {
		args = command(args, strings.Fields(os.Getenv("VALKEY_EXTRA_FLAGS")))
		err = start(withModules(args, os.Getenv("VALKEY_MODULES")))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// start replaces this process with the program that args name.
func start(args []string) error {
	// Make data files private, unless the container was given a umask other than the usual defaults.
	if chosen := syscall.Umask(0o077); chosen != 0o022 && chosen != 0 {
		syscall.Umask(chosen)
	}
	path, err := exec.LookPath(args[0])
	if err != nil {
		return fmt.Errorf("the image has no program %q; to build it on another, use make image BASE=<image>", args[0])
	}
	if startsServer(args) {
		dropRoot()
		hasConfig := len(args) > 1 && !strings.HasPrefix(args[1], "-")
		if hasConfig && program.IsSentinel(args[0], args[1:]) {
			if args[1], err = writable(args[1], "."); err != nil {
				return fmt.Errorf("the sentinel cannot write its configuration, and copying it failed: %w", err)
			}
		}
	}
	return syscall.Exec(path, args, os.Environ())
}

// command completes the arguments: it prepends valkey-server if they name no program, and appends extra for a server.
func command(args, extra []string) []string {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") || strings.HasSuffix(args[0], ".conf") {
		args = append([]string{"valkey-server"}, args...)
	}
	if startsServer(args) {
		return append(args, extra...)
	}
	return args
}

// withModules appends --loadmodule for each name in modules, if args start a data server. Two variants of the image
// list all modules in VALKEY_MODULES.
func withModules(args []string, modules string) []string {
	if !startsServer(args) || program.IsSentinel(args[0], args[1:]) {
		return args
	}
	for name := range strings.FieldsSeq(modules) {
		args = append(args, "--loadmodule", name)
	}
	return args
}

// startsServer reports whether a command line runs a data server or a sentinel.
func startsServer(args []string) bool {
	servers := []string{"valkey-server", "valkey-sentinel", "redis-server", "redis-sentinel", configs.HostProgram}
	onlyAsks := len(args) == 2 && slices.Contains([]string{"-v", "--version", "-h", "--help"}, args[1])
	return slices.Contains(servers, filepath.Base(args[0])) && !onlyAsks
}

// writable returns a configuration file that the sentinel can write, as it must. If config is read-only, that is the
// file of the same name in dir, which is created as a copy if it does not exist.
func writable(config, dir string) (string, error) {
	f, err := os.OpenFile(config, os.O_WRONLY, 0)
	if err == nil {
		return config, f.Close()
	}
	if !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.EROFS) {
		return config, nil // The sentinel reports any other problem with the file.
	}
	own := filepath.Join(dir, filepath.Base(config))
	if _, err := os.Stat(own); err == nil {
		return own, nil
	}
	text, err := os.ReadFile(config)
	if err != nil {
		return "", err
	}
	return own, os.WriteFile(own, text, 0o600)
}

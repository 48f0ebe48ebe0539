//go:build cgo

package modhost

import (
	"debug/elf"
	"fmt"
	"runtime"
	"strings"
)

var machines = map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}

// checkMachine returns a clear error for a library built for another processor, which the system's loader reports as a
// missing file.
func checkMachine(path string) error {
	f, err := elf.Open(path)
	if err != nil {
		return nil //nolint:nilerr // the loader's own error says what else is wrong
	}
	defer f.Close() //nolint:errcheck // it was only read
	if own, known := machines[runtime.GOARCH]; known && f.Machine != own {
		name := func(m elf.Machine) string { return strings.ToLower(strings.TrimPrefix(m.String(), "EM_")) }
		return fmt.Errorf("%s is built for %s, and this machine is %s", path, name(f.Machine), name(own))
	}
	return nil
}

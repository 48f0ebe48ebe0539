// Package shipped reads the configuration that users get from the repository, so that the harnesses try that and no
// copy of it. A scenario that departs from it appends its own lines, and says why.
package shipped

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"valkey/testenv"
)

const (
	// packageScript builds the packages. Its function `service` passes a sample configuration through sed.
	packageScript = "dist/packages/build"
	roleVariables = "dist/ansible/roles/valkey/vars/main.yaml"
	exactlyOnce   = "configs/exactly-once/"
	// sampleName is what the files call the primary.
	sampleName = "mymaster"
	// recoveriesInWait is how many recovery times the manual adds to down-after-milliseconds for a front port's wait.
	recoveriesInWait = 10
)

var (
	// siteLine matches the lines that say where a process lives and what it watches, which a harness decides for itself.
	siteLine    = regexp.MustCompile(`(?m)^(bind|port|dir|pidfile|logfile|sentinel \S+ ` + sampleName + `) .*\n`)
	roleSetting = regexp.MustCompile(`(?m)^  (\S+): `)
)

// Files is the shipped configuration.
type Files struct {
	// Server and Sentinel are the packages' files, without addresses, paths, and the lines about a primary.
	Server, Sentinel string
	// ExactlyOnce is what that option adds to a server's file.
	ExactlyOnce string
	// FrontOptions is what that option adds to a front port's command line.
	FrontOptions []string
	// RecoveryTime is the longest pause that the option promises.
	RecoveryTime time.Duration
	// DownAfter is how long a primary may be silent without that option.
	DownAfter time.Duration
	// Wait is how long a front port with that option lets a client wait for a primary.
	Wait time.Duration

	// timeouts and recovery are a sentinel's lines about the primary sampleName.
	timeouts, recovery string
}

// Timeouts returns the role's lines for a sentinel that monitors the primary name. Stock takes them too.
func (f Files) Timeouts(name string) string { return strings.ReplaceAll(f.timeouts, sampleName, name) }

// Recovery returns what exactly once adds to those.
func (f Files) Recovery(name string) string { return strings.ReplaceAll(f.recovery, sampleName, name) }

// Current returns the files of the checkout that contains the working folder.
var Current = sync.OnceValues(func() (Files, error) {
	root, err := testenv.ModuleRoot()
	if err != nil {
		return Files{}, err
	}
	return Read(root)
})

// Read returns the files of the checkout at root.
func Read(root string) (Files, error) {
	r := reader{root: root}
	timeouts := r.find(roleVariables, `valkey_primary_settings:\n((?:  .*\n)+)`)
	f := Files{
		Server: r.packaged("valkey-server"), Sentinel: r.packaged("valkey-sentinel"),
		ExactlyOnce:  r.find(exactlyOnce+"valkey.conf", `(?s)(.+)`),
		FrontOptions: strings.Fields(r.find(exactlyOnce+"front.conf", `Environment=EXACTLY_ONCE_OPTIONS=(.*)`)),
		timeouts:     roleSetting.ReplaceAllString(timeouts, "sentinel $1 "+sampleName+" "),
		recovery:     r.find(exactlyOnce+"sentinel.conf", `(?s)(.+)`),
	}
	milliseconds := r.find(exactlyOnce+"sentinel.conf", `sentinel recover-within-milliseconds \S+ (\d+)`)
	downAfter := r.find(roleVariables, `  down-after-milliseconds: (\d+)`)
	if r.err != nil {
		return Files{}, fmt.Errorf("read the shipped files: %w", r.err)
	}
	recoveryTime, err1 := time.ParseDuration(milliseconds + "ms")
	detection, err2 := time.ParseDuration(downAfter + "ms")
	f.RecoveryTime = recoveryTime
	f.DownAfter = detection
	f.Wait = detection + recoveriesInWait*recoveryTime
	return f, errors.Join(err1, err2)
}

// reader collects its errors in err.
type reader struct {
	root string
	err  error
}

// find returns the first group of a pattern, which must match from the start of a line of the file.
func (r *reader) find(file, pattern string) string {
	text, err := os.ReadFile(filepath.Join(r.root, file))
	match := regexp.MustCompile(`(?m)^` + pattern).FindSubmatch(text)
	if match == nil {
		r.err = errors.Join(r.err, err, fmt.Errorf("%s has nothing like %q", file, pattern))
		return ""
	}
	return string(match[1])
}

func (r *reader) packaged(program string) string {
	call := r.find(packageScript, `(service `+program+` (?:.*\\\n)*.*)`)
	cmd := exec.Command("bash", "-euc", `service() { sed "${@:3}" "configs/$2"; }; `+call)
	cmd.Dir = r.root
	text, err := cmd.Output()
	if err != nil || len(text) == 0 {
		r.err = errors.Join(r.err, err, fmt.Errorf("%s gives no configuration for %s", packageScript, program))
	}
	return siteLine.ReplaceAllString(string(text), "")
}

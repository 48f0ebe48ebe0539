package runbooks

import (
	"context"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"valkey/testenv"
)

// scriptMax only ends a hang. A script may restart every machine in turn.
const scriptMax = 10 * testenv.Patience

// resume gives a script the functions and passwords that the operator's earlier scripts have defined.
const resume = `. /run/site/session
trap '{ declare -f; export -p | sed -n "/ VALKEYCLI_/p"; } >/run/site/session' EXIT
`

// shell runs a script up to its first failure, at a terminal where every question gets a yes.
func (m *machine) shell(script string) (string, error) {
	keyboard, terminal, err := openTerminal()
	if err != nil {
		return "", err
	}
	defer keyboard.Close()
	defer terminal.Close()
	if _, err := keyboard.WriteString(strings.Repeat("yes\n", 10)); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(m.t.Context(), scriptMax)
	defer cancel()
	var out strings.Builder
	cmd := m.command(ctx, "bash", "-e", "-o", "pipefail", "-c", script)
	cmd.Stdin = terminal
	cmd.Stdout, cmd.Stderr = &out, &out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = testenv.Patience
	if err := m.Run(cmd); err != nil {
		return "", err
	}
	err = cmd.Wait()
	return out.String(), err
}

func openTerminal() (keyboard, terminal *os.File, err error) {
	if keyboard, err = os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		return nil, nil, err
	}
	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		keyboard.Close()
	}
	return keyboard, terminal, err
}

// try runs a script of the operator's, and logs it with its output.
func (m *machine) try(script string) (string, error) {
	m.t.Helper()
	began := time.Now().UTC().Format(time.TimeOnly)
	out, err := m.shell(resume + script)
	m.t.Logf("%s %s$ %s\n%s", began, m.Name, strings.TrimSpace(script), out)
	return out, err
}

// run is like try, and ends the test if the script fails.
func (m *machine) run(script string) string {
	m.t.Helper()
	out, err := m.try(script)
	if err != nil {
		m.t.Fatalf("FAILED: %s: %v", strings.TrimSpace(script), err)
	}
	return out
}

// prints wants a script to succeed, with want in its output.
func (m *machine) prints(want, script string) {
	m.t.Helper()
	if !strings.Contains(m.run(script), want) {
		m.t.Fatalf("FAILED: %s does not print %q", script, want)
	}
}

// refuses wants a script to fail, and to name the cause.
func (m *machine) refuses(cause, script string) {
	m.t.Helper()
	if out, err := m.try(script); err == nil || !strings.Contains(out, cause) {
		m.t.Fatalf("FAILED: %s is not refused with %q", script, cause)
	}
}

// repeat runs a script until it prints want, whatever its exit code.
func (m *machine) repeat(want, script string) {
	m.t.Helper()
	var out string
	err := testenv.PollEvery(m.t.Context(), testenv.Patience, time.Second/2, testenv.Until(func() bool {
		out, _ = m.shell(resume + script) // The output decides.
		return strings.Contains(out, want)
	}))
	m.t.Logf("%s$ %s\n%s", m.Name, script, out)
	if err != nil {
		m.t.Fatalf("FAILED: %s never prints %q", script, want)
	}
}

// cli returns a script that sends each line of commands to the service.
func (v *service) cli(commands string) string {
	var script strings.Builder
	for line := range strings.Lines(commands) {
		if v == v.machine.sentinel {
			script.WriteString("VALKEYCLI_AUTH=$VALKEYCLI_SENTINEL_AUTH ")
		}
		fmt.Fprintf(&script, "valkey-cli -h %v -p %d %s", v.machine.IP, v.port, line)
	}
	return script.String()
}

func (v *service) tell(commands string) {
	v.machine.t.Helper()
	v.machine.run(v.cli(commands))
}

func tellAll(services []*service, commands string) {
	for _, v := range services {
		v.tell(commands)
	}
}

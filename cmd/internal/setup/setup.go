// Package setup installs valkey-server as a service on a machine without a package: a user, folders, a configuration
// and a systemd unit. It can also remove the service again.
package setup

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"

	"valkey/cmd/internal/commandline"
)

// Main installs or removes the service, prompting on a terminal for missing settings, and returns the exit code.
func Main(args []string) int {
	exe, err := os.Executable()
	if err != nil {
		return exitCode(err, os.Stderr)
	}
	h := host{root: "/", exe: exe, out: os.Stdout, run: runCommand}
	var in io.Reader // Prompt only on a terminal; a calling script's input must not be consumed.
	if isTerminal(os.Stdin) {
		in = os.Stdin
	}
	return exitCode(h.setup(args, in), os.Stderr)
}

// exitCode prints the error that ended setup, if any, and returns the exit code.
func exitCode(err error, errs io.Writer) int {
	if err == nil || commandline.AsksForHelp(err) {
		return 0
	}
	fmt.Fprintln(errs, "valkey-server setup:", err)
	return 1
}

// isTerminal reports whether f is a terminal, taking any character device other than /dev/null for one.
func isTerminal(f *os.File) bool {
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	const null = 1<<8 | 3 // device number of /dev/null: major 1, minor 3
	device, ok := info.Sys().(*syscall.Stat_t)
	return ok && device.Rdev != null
}

// host is the machine that is set up.
type host struct {
	// root is prepended to all file paths. It is "/" except in tests.
	root string
	// exe is the program that the service starts.
	exe string
	out io.Writer
	run func(name string, args ...string) error
}

func runCommand(name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", strings.Join(cmd.Args, " "), err)
	}
	return nil
}

// setup installs or removes a service as args say. It reads missing settings from in, or takes the defaults if in is
// nil.
func (h host) setup(args []string, in io.Reader) error {
	var a answers
	var undo bool
	var flags []cli.Flag
	for _, q := range a.questions() {
		flags = append(flags, &cli.StringFlag{Name: q.name, Usage: q.text, DefaultText: q.usual, Destination: q.answer})
	}
	flags = append(flags, &cli.BoolFlag{
		Name: "undo", Usage: "remove the service and its configuration; data, log and user stay",
		DisableDefaultText: true, Destination: &undo,
	})
	rest, err := commandline.Parse(flags, args)
	if err != nil {
		cli.HelpPrinter(h.out, cli.CommandHelpTemplate, &cli.Command{
			HelpName: "valkey-server setup", Usage: "install the server as a systemd service", Flags: flags,
		})
		return err
	}
	if len(rest) > 0 {
		return fmt.Errorf("unknown argument %q", rest[0])
	}
	if undo {
		in = nil // Do not prompt: the unit's name or the port identifies the service.
	}
	if err := a.complete(in, h.out); err != nil {
		return err
	}
	if undo {
		return h.remove(a.unit)
	}
	return h.install(a)
}

// install creates the service. It never overwrites an existing file.
func (h host) install(a answers) error {
	if top, _, _ := strings.Cut(strings.TrimPrefix(h.exe, "/"), "/"); top == "home" || top == "root" || top == "tmp" {
		return fmt.Errorf("a service cannot start %s: copy it to /usr/local/bin first (make install)", h.exe)
	}
	for _, file := range []string{a.config, unitPath(a.unit)} {
		if _, err := os.Lstat(h.path(file)); err == nil {
			return fmt.Errorf("%s exists: choose another name, or remove it with --undo", file)
		}
	}
	if h.run("id", "-u", a.user) != nil {
		if err := h.run("useradd", "--system", "--user-group", "--home-dir", a.data, "--shell", "/usr/sbin/nologin",
			a.user); err != nil {
			return err
		}
	}
	folders := []string{filepath.Dir(a.config), a.data}
	if a.log != journal {
		folders = append(folders, filepath.Dir(a.log))
	}
	for _, dir := range folders {
		if _, err := os.Stat(h.path(dir)); err == nil {
			continue // An existing folder keeps its owner.
		}
		if err := h.run("install", "-d", "-o", a.user, "-g", a.user, "-m", "750", h.path(dir)); err != nil {
			return err
		}
	}
	own := []string{a.config}
	if err := os.WriteFile(h.path(a.config), []byte(a.configuration()), 0o640); err != nil {
		return err
	}
	if a.log != journal {
		f, err := os.OpenFile(h.path(a.log), os.O_CREATE|os.O_WRONLY, 0o640)
		if err != nil {
			return err
		}
		if err := f.Close(); err != nil {
			return err
		}
		own = append(own, a.log)
	}
	for _, file := range own {
		if err := h.run("chown", a.user+":"+a.user, h.path(file)); err != nil {
			return err
		}
	}
	if err := os.WriteFile(h.path(unitPath(a.unit)), []byte(a.service(h.exe, folders)), 0o644); err != nil {
		return err
	}
	if _, err := os.Stat(h.path("/run/systemd/system")); err != nil {
		fmt.Fprintf(h.out, "systemd does not run here. %s is ready for when it does.\n", unitPath(a.unit))
		return nil
	}
	if err := h.run("systemctl", "daemon-reload"); err != nil {
		return err
	}
	if err := h.run("systemctl", "enable", "--now", a.unit+".service"); err != nil {
		return fmt.Errorf("%w; journalctl -u %s says why", err, a.unit)
	}
	fmt.Fprintf(h.out, "%s serves port %s: valkey-cli -p %[2]s\n", a.unit, a.port)
	return nil
}

// remove uninstalls a service. The unit's madeSection names the configuration file to delete.
func (h host) remove(unit string) error {
	text, err := os.ReadFile(h.path(unitPath(unit)))
	if err != nil {
		return err
	}
	_, made, found := strings.Cut(string(text), madeSection)
	config, _, _ := strings.Cut(strings.TrimPrefix(made, "Config="), "\n")
	if !found || !filepath.IsAbs(config) {
		return fmt.Errorf("%s was not made by setup", unitPath(unit))
	}
	running := false
	if _, err := os.Stat(h.path("/run/systemd/system")); err == nil {
		running = true
		if err := h.run("systemctl", "disable", "--now", unit+".service"); err != nil {
			return err
		}
	}
	for _, file := range []string{config, unitPath(unit)} {
		if err := os.Remove(h.path(file)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	if running {
		if err := h.run("systemctl", "daemon-reload"); err != nil {
			return err
		}
	}
	fmt.Fprintf(h.out, "%s is removed. Its data, its log and its user stay.\n", unit)
	return nil
}

func (h host) path(name string) string { return filepath.Join(h.root, name) }

func unitPath(unit string) string { return "/etc/systemd/system/" + unit + ".service" }

// ask prints a prompt and reads a line. An empty line means the default, usual.
func ask(in *bufio.Reader, out io.Writer, text, usual string) (string, error) {
	fmt.Fprintf(out, "%s [%s]: ", text, usual)
	line, err := in.ReadString('\n')
	if err != nil {
		return "", errors.New("no answer: nothing was changed")
	}
	return strings.TrimSpace(line), nil
}

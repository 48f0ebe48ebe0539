package shell

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/clock"
)

// Identify returns the facts about the process that are known at startup.
func Identify(c *configs.Config, mode, version, build string) session.Facts {
	exe, err := os.Executable()
	if err != nil {
		exe = os.Args[0]
	}
	if exe, err = filepath.Abs(exe); err != nil {
		exe = os.Args[0]
	}
	supervised := "no"
	if supervisor(c) != "" {
		supervised = "systemd"
	}
	return session.Facts{
		Mode: mode, Supervisor: supervised, RunID: RandomID(), OS: SystemName(), Version: version, Build: build,
		PID: os.Getpid(), Executable: exe, Secret: RandomID(),
		ConfigFile: c.File, StartedMs: clock.Now(), Loops: int(c.IoThreads), GoVersion: runtime.Version(),
	}
}

// RandomID returns a unique id of 40 random hexadecimal digits.
func RandomID() string {
	var id [20]byte
	rand.Read(id[:]) // never fails
	return hex.EncodeToString(id[:])
}

// Greet writes the first lines of the log.
func Greet(log zerolog.Logger, c *configs.Config, f session.Facts) {
	log.Info().Str("version", f.Version).Str("build", f.Build).Msg("Starting Valkey")
	if c.File == "" {
		log.Warn().Msg("No configuration file: using the defaults.")
	} else {
		log.Info().Msg("Configuration loaded")
	}
	// Matched by tools that start a server and read its log: "Running mode=" and the port.
	log.Info().Msgf("Running mode=%s, port=%d. PID: %d", f.Mode, c.Port, f.PID)
	for _, d := range c.Ineffective() {
		log.Warn().Msg(d.NoEffect())
	}
	for _, text := range c.Warnings {
		log.Warn().Msg(text)
	}
}

// EnterDir makes c.Dir the working directory, and resolves the symbolic links in it, as Valkey does. The server's files
// then stay together even if a link is later pointed elsewhere.
func EnterDir(c *configs.Config) error {
	dir, err := filepath.EvalSymlinks(c.Dir)
	if err != nil {
		return err
	}
	if err := os.Chdir(dir); err != nil {
		return err
	}
	c.Dir, c.InDir = dir, true
	return nil
}

// CheckDir fails if the server is configured to save its data and cannot create files in dir.
func CheckDir(c *configs.Config) error {
	if len(c.Save) == 0 && !c.Appendonly {
		return nil
	}
	if err := unix.Access(c.Dir, unix.W_OK); err != nil {
		return fmt.Errorf("data cannot be saved, because user %d cannot write to %s (%w). Make that user the owner "+
			`of the folder, choose another dir, or turn persistence off with save ""`, os.Getuid(), c.Dir, err)
	}
	return nil
}

// PathInDir returns the path of a file in c.Dir. If that folder has been renamed while the process runs, the path
// follows it, as Valkey's relative paths do.
func PathInDir(c *configs.Config, name string) string {
	if c.InDir {
		if _, err := os.Stat(c.Dir); err != nil {
			if dir, err := syscall.Getwd(); err == nil {
				return filepath.Join(dir, name)
			}
		}
	}
	return filepath.Join(c.Dir, name)
}

// WritePidfile writes the configured pidfile, if there is one.
func WritePidfile(c *configs.Config) error {
	if c.Pidfile == "" {
		return nil
	}
	return os.WriteFile(c.Pidfile, fmt.Appendf(nil, "%d\n", os.Getpid()), 0o644)
}

// RemovePidfile removes what WritePidfile has written.
func RemovePidfile(c *configs.Config) {
	if c.Pidfile != "" {
		_ = os.Remove(c.Pidfile) // It may already be gone, and an error at exit would not help.
	}
}

// reservedFiles is the number of descriptors reserved for listeners, logs, files and connections to other servers.
const reservedFiles = 32

// HTTPConnsMax is how many connections http-port keeps open. Their descriptors are reserved as well.
const HTTPConnsMax = 128

// RaiseFileLimit raises the limit on open files as far as maxclients needs, and returns the resulting limit. If it
// cannot, it lowers maxclients and logs a warning.
func RaiseFileLimit(log zerolog.Logger, c *configs.Config) int {
	reserved := int64(reservedFiles)
	if c.HttpPort != 0 {
		reserved += HTTPConnsMax
	}
	want := uint64(c.Maxclients + reserved)
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l); err != nil {
		log.Warn().Err(err).Msg("Cannot read the limit on open files")
		return 0
	}
	if l.Cur >= want {
		return int(l.Cur)
	}
	got := l.Cur
	for _, try := range []uint64{want, min(want, l.Max)} { // only a privileged process gets more than the hard limit
		if syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: try, Max: max(l.Max, try)}) == nil {
			got = try
			break
		}
	}
	if got < want {
		old := c.Maxclients
		c.Maxclients = max(int64(got)-reserved, 1)
		log.Warn().Int64("maxclients", old).Int64("files_needed", int64(want)).Int64("files_allowed", int64(got)).
			Int64("lowered_to", c.Maxclients).
			Msg("maxclients needs more open files than the limit allows, so it is lowered. To allow more clients, raise the " +
				"limit (ulimit -n, LimitNOFILE)")
	}
	return int(got)
}

// CatchSignals returns a channel for SIGTERM and SIGINT, which then no longer end the process by themselves. Call it
// before the server is visible to others.
func CatchSignals() chan os.Signal {
	// The server survives a closed terminal, and a log reader that has gone.
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE)
	ch := make(chan os.Signal, 2)
	signal.Notify(ch, syscall.SIGTERM, syscall.SIGINT)
	return ch
}

// TellSignal logs that the server is shutting down because of sig.
func TellSignal(log zerolog.Logger, sig os.Signal) {
	name := "SIGTERM"
	if sig == syscall.SIGINT {
		name = "SIGINT"
	}
	log.Warn().Str("signal", name).Msg("Shutting down on a signal")
}

// TellReady tells systemd, or the process that started this one in the background, that the server is ready.
func TellReady(log zerolog.Logger, c *configs.Config) {
	if c.Detached {
		if err := releaseParent(); err != nil {
			log.Warn().Err(err).Msg("Cannot redirect standard error")
		}
	}
	tell(log, c, "READY=1\nSTATUS=Ready to accept connections\n")
}

// TellStopping tells systemd that the process is about to end.
func TellStopping(log zerolog.Logger, c *configs.Config) {
	tell(log, c, "STOPPING=1\nSTATUS=Shutting down\n")
}

func tell(log zerolog.Logger, c *configs.Config, state string) {
	name := supervisor(c)
	if name == "" {
		return
	}
	if err := notify(name, state); err != nil {
		log.Warn().Err(err).Msg("Cannot notify the supervisor")
	}
}

// supervisor returns systemd's notification socket, or "" if the process is not configured to be supervised by it.
func supervisor(c *configs.Config) string {
	if c.Supervised != configs.SupervisedSystemd && c.Supervised != configs.SupervisedAuto {
		return ""
	}
	return os.Getenv("NOTIFY_SOCKET")
}

// notify sends a state to systemd's socket. A leading "@" in name means an abstract socket, both to systemd and to
// package net.
func notify(name, state string) error {
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: name, Net: "unixgram"})
	if err != nil {
		return err
	}
	defer conn.Close() //nolint:errcheck // the message is out, or its error is returned
	_, err = conn.Write([]byte(state))
	return err
}

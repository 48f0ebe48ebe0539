package program

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/urfave/cli/v2"

	"valkey/cmd/internal/commandline"
	"valkey/cmd/internal/pages"
	"valkey/configs"
	"valkey/frontend/certs"
	"valkey/frontend/shell"
	"valkey/frontend/web"
	"valkey/frontport"
	"valkey/frontport/core"
	"valkey/frontport/reload"
	"valkey/internal/hosts"
	"valkey/internal/vfs"
)

const (
	frontWaitMax    = time.Hour
	frontDrainMax   = time.Hour
	frontThreadsMax = 128
	frontClientsMax = 1 << 20
	frontLinksMax   = 1024
	sentinelPort    = "26379"
)

// wantsFront reports whether a sentinel's arguments ask for the front port: they start with "front", and there is no
// configuration file of that name.
func wantsFront(args []string) bool {
	if len(args) == 0 || args[0] != "front" {
		return false
	}
	info, err := os.Stat(args[0])
	return err != nil || info.IsDir()
}

// frontArgs are the front port's options as given on the command line. pages.Sentinel explains them.
type frontArgs struct {
	sentinels, name, bind, user  string
	waiters                      string
	port, waitMs, drainMs        int
	lingerMs, maxLinks           int
	maxClients, threads          int
	tls, keepSessions, waitIsSet bool
	prefersLearned, isCluster    bool
	announceHost                 string
	announcesReplica             bool
	httpPort                     int
	httpBind, reloadSocket       string
	unixSocket, unixPermText     string
	unixPerm                     os.FileMode
	certs                        certs.Settings
}

func (a *frontArgs) flags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "sentinels", Destination: &a.sentinels},
		&cli.BoolFlag{Name: "prefer-learned", Destination: &a.prefersLearned},
		&cli.StringFlag{Name: "name", Destination: &a.name},
		&cli.IntFlag{Name: "port", Destination: &a.port},
		&cli.StringFlag{Name: "bind", Value: "127.0.0.1", Destination: &a.bind},
		&cli.StringFlag{Name: "unixsocket", Destination: &a.unixSocket},
		&cli.StringFlag{Name: "unixsocketperm", Value: "0", Destination: &a.unixPermText},
		&cli.IntFlag{Name: "wait-milliseconds", Value: 5000, Destination: &a.waitMs, Action: func(*cli.Context, int) error {
			a.waitIsSet = true
			return nil
		}},
		&cli.StringFlag{Name: "wait-out-outages", Destination: &a.waiters},
		&cli.IntFlag{Name: "linger-milliseconds", Destination: &a.lingerMs},
		&cli.IntFlag{Name: "maxclients", Value: 10000, Destination: &a.maxClients},
		&cli.IntFlag{Name: "max-links", Value: core.DefaultMaxLinks, Destination: &a.maxLinks},
		&cli.IntFlag{Name: "io-threads", Value: 1, Destination: &a.threads},
		&cli.StringFlag{Name: "sentinel-user", Destination: &a.user},
		&cli.BoolFlag{Name: "keep-sessions", Destination: &a.keepSessions},
		&cli.BoolFlag{Name: "cluster", Destination: &a.isCluster},
		&cli.StringFlag{Name: "announce-host", Destination: &a.announceHost},
		&cli.BoolFlag{Name: "announce-replica", Destination: &a.announcesReplica},
		&cli.IntFlag{Name: "drain-milliseconds", Destination: &a.drainMs},
		&cli.StringFlag{Name: "reload-socket", Destination: &a.reloadSocket},
		&cli.IntFlag{Name: "http-port", Destination: &a.httpPort},
		&cli.StringFlag{Name: "http-bind", Value: "127.0.0.1", Destination: &a.httpBind},
		&cli.BoolFlag{Name: "tls", Destination: &a.tls},
		&cli.StringFlag{Name: "cacert", Destination: &a.certs.CAFile},
		&cli.StringFlag{Name: "cert", Destination: &a.certs.Cert},
		&cli.StringFlag{Name: "key", Destination: &a.certs.Key},
	}
}

// parse reads and checks the arguments that follow "front".
func (a *frontArgs) parse(args []string, password string) (o frontport.Options, err error) {
	o.Password = password
	switch rest, err := commandline.Parse(a.flags(), args); {
	case err != nil:
		return o, err
	case len(rest) > 0:
		return o, fmt.Errorf("%q is no option", rest[0])
	case a.sentinels == "" || a.name == "" || a.port == 0 && a.unixSocket == "":
		return o, errors.New("--sentinels, --name and --port are required; --unixsocket can replace --port")
	case a.user != "" && o.Password == "":
		return o, errors.New("--sentinel-user needs a password in " + pages.FrontPassword)
	case !a.tls && a.certs != certs.Settings{}:
		return o, errors.New("--cacert, --cert and --key need --tls")
	case a.tls && a.keepSessions && (a.certs.Cert == "" || a.certs.Key == ""):
		return o, errors.New("--keep-sessions ends the clients' TLS here, so --tls needs --cert and --key")
	case a.maxLinks < core.DefaultMaxLinks || a.maxLinks > frontLinksMax:
		return o, fmt.Errorf("--max-links takes a number from %d to %d", core.DefaultMaxLinks, frontLinksMax)
	}
	if err := errors.Join(a.checkCluster(), a.parseUnixPerm(), inRange("port", cmp.Or(a.port, 1), 65535),
		inRange("io-threads", a.threads, frontThreadsMax),
		inRange("wait-milliseconds", a.waitMs, int(frontWaitMax.Milliseconds())),
		inRange("linger-milliseconds", cmp.Or(a.lingerMs, 1), int(frontWaitMax.Milliseconds())),
		inRange("drain-milliseconds", cmp.Or(a.drainMs, 1), int(frontDrainMax.Milliseconds())),
		inRange("maxclients", a.maxClients, frontClientsMax),
		inRange("http-port", cmp.Or(a.httpPort, 1), 65535)); err != nil {
		return o, err
	}
	if o.Waiters, err = core.ParseWaiters(cmp.Or(a.waiters, os.Getenv(pages.FrontWaiters))); err != nil {
		return o, fmt.Errorf("--wait-out-outages or %s: %w", pages.FrontWaiters, err)
	}
	o.Name = a.name
	o.User = a.user
	o.PrefersLearned = a.prefersLearned
	o.MaxClients = a.maxClients
	o.MaxLinks = a.maxLinks
	o.Threads = a.threads
	o.KeepSessions = a.keepSessions
	o.Wait = time.Duration(a.waitMs) * time.Millisecond
	o.WaitIsSet = a.waitIsSet
	o.Linger = time.Duration(a.lingerMs) * time.Millisecond
	o.DrainOver = time.Duration(a.drainMs) * time.Millisecond
	if o.Sentinels, err = parseSentinels(a.sentinels); err != nil || !a.tls {
		return o, err
	}
	renewing, err := certs.NewRenewing(vfs.OS{}, a.certs)
	if err != nil {
		return o, err
	}
	o.TLS = renewing.Current
	if a.keepSessions {
		o.SessionTLS, err = sessionTLS(a.certs)
	}
	return o, err
}

// accessAfter implements reload.Options.Access.
func (a *frontArgs) accessAfter(s reload.Settings) (frontport.Access, error) {
	var next frontArgs
	o, err := next.parse(s.Args[1:], s.Getenv(pages.FrontPassword))
	next.sentinels = a.sentinels
	next.prefersLearned = a.prefersLearned
	next.user = a.user
	next.certs = a.certs
	if err == nil && next != *a {
		err = errors.New("options other than the sentinels, the login and the certificates have changed")
	}
	return o.Access, err
}

// changesList implements reload.Options.ChangesList. Settings that this release cannot read count as no change.
func changesList(former, next reload.Settings) bool {
	a, errFormer := new(frontArgs).parse(former.Args[1:], former.Getenv(pages.FrontPassword))
	b, errNext := new(frontArgs).parse(next.Args[1:], next.Getenv(pages.FrontPassword))
	return errFormer == nil && errNext == nil && !a.HasSameList(&b)
}

func (a *frontArgs) checkCluster() error {
	switch {
	case !a.isCluster && a.announceHost != "":
		return errors.New("--announce-host needs --cluster")
	case !a.isCluster && a.announcesReplica:
		return errors.New("--announce-replica needs --cluster")
	case !a.isCluster:
	case !a.keepSessions:
		return errors.New("--cluster needs --keep-sessions")
	case a.unixSocket != "":
		return errors.New("--cluster takes no --unixsocket, since a cluster's clients find the shards by TCP ports")
	case a.announceHost != "" && !hosts.IsHost(a.announceHost, true):
		return fmt.Errorf("--announce-host: %q is no host name or IP address", a.announceHost)
	case net.ParseIP(a.announceHost).IsUnspecified():
		return fmt.Errorf("--announce-host: clients cannot connect to %s; give the address that they use", a.announceHost)
	}
	return nil
}

func (a *frontArgs) parseUnixPerm() error {
	bits, err := strconv.ParseUint(a.unixPermText, 8, 9)
	if err != nil {
		return errors.New("--unixsocketperm takes an octal number from 0 to 777")
	}
	a.unixPerm = os.FileMode(bits)
	return nil
}

func sessionTLS(s certs.Settings) (*frontport.SessionTLS, error) {
	dialing, err := certs.NewRenewing(vfs.OS{}, s)
	if err != nil {
		return nil, err
	}
	if s.CAFile != "" {
		s.Auth = tls.VerifyClientCertIfGiven
	}
	serving, err := certs.NewRenewingServer(vfs.OS{}, s)
	if err != nil {
		return nil, err
	}
	return &frontport.SessionTLS{ToClients: serving.Current, ToServers: dialing.Current}, nil
}

func inRange(option string, value, most int) error {
	if value < 1 || value > most {
		return fmt.Errorf("--%s takes a number from 1 to %d", option, most)
	}
	return nil
}

// parseSentinels reads host:port,host:port. The port may be left out.
func parseSentinels(list string) (all []frontport.Address, err error) {
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		host, port, err := net.SplitHostPort(item)
		if err != nil {
			host, port = strings.Trim(item, "[]"), sentinelPort
		}
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 || !hosts.IsHost(host, true) {
			return nil, fmt.Errorf("--sentinels: %q is no host:port", item)
		}
		all = append(all, frontport.Address{Host: host, Port: int(n)})
	}
	return all, nil
}

// runFront runs the front port in the foreground or, if args start with "reload", tells a running one to reload with
// the given options.
func runFront(ctx context.Context, args []string, out io.Writer) error {
	reloads := len(args) > 0 && args[0] == "reload"
	if reloads {
		args = args[1:]
	}
	var a frontArgs
	o, err := a.parse(args, os.Getenv(pages.FrontPassword))
	settings := reload.Settings{Args: slices.Concat([]string{"front"}, args), Env: os.Environ()}
	switch {
	case commandline.AsksForHelp(err):
		page := pages.Sentinel()
		page.WriteHelp(out, page.Name)
	case err != nil:
		return fmt.Errorf("front: %w; see --help", err)
	case reloads && a.reloadSocket == "":
		return errors.New("front: reload needs --reload-socket; see --help")
	case reloads:
		if err := reload.Ask(a.reloadSocket, settings); err != nil {
			return fmt.Errorf("front: the reload has failed: %w", err)
		}
	default:
		if err := a.serve(ctx, o, settings); err != nil {
			return fmt.Errorf("front: %w", err)
		}
	}
	return nil
}

// serve opens the ports, and runs until SIGTERM or SIGINT.
func (a *frontArgs) serve(ctx context.Context, o frontport.Options, settings reload.Settings) error {
	config := configs.New()
	config.Supervised = configs.SupervisedAuto
	log, err := shell.OpenLog(&config.Server, 'X')
	if err != nil {
		return err
	}
	o.Log = log.Logger
	o.StateFolders = a.stateFolders()
	process, err := reload.Begin()
	if err != nil {
		return err
	}
	listeners, err := a.listenForClients(process)
	if err != nil {
		return err
	}
	for _, l := range listeners {
		o.Log.Info().Stringer("address", l.Addr()).Str("name", o.Name).Msg("The front port is ready to accept connections")
	}
	if a.isCluster {
		if o.Cluster, err = a.clusterOptions(process, listeners, o.Log); err != nil {
			return err
		}
	}
	if a.httpPort != 0 {
		config.HttpPort, config.HttpBind = int64(a.httpPort), strings.Split(a.httpBind, ",")
		config.HttpToken = os.Getenv(pages.FrontToken)
		if o.HTTP, err = web.Listen(web.Options{Config: config, Log: log, Open: process.Listen}); err != nil {
			return err
		}
	}
	shell.FitProcs(o.Threads, nil)
	return process.Run(ctx, reload.Options{
		Settings: settings, PasswordVariable: pages.FrontPassword, Access: a.accessAfter, Socket: a.reloadSocket,
		ChangesList: changesList, Ready: func() { shell.TellReady(o.Log, config) },
	}, o, listeners)
}

func (a *frontArgs) clusterOptions(
	process *reload.Process, listeners []net.Listener, log zerolog.Logger,
) (*frontport.ClusterOptions, error) {
	o := &frontport.ClusterOptions{
		Host: a.announceHost, ShowsReplica: a.announcesReplica, FitLoops: func(loops int) { shell.FitProcs(loops, nil) },
	}
	for _, l := range listeners {
		above, err := process.PortsAbove(l, log)
		if err != nil {
			return nil, err
		}
		o.Ranges = append(o.Ranges, above)
	}
	return o, nil
}

// stateFolders returns where the learned sentinels may be kept: the folder that systemd or the operator provides, or
// else the user's own. The folder of the reload socket is the last resort.
func (a *frontArgs) stateFolders() (folders []string) {
	provided, _, _ := strings.Cut(os.Getenv("STATE_DIRECTORY"), ":")
	switch state, home := os.Getenv("XDG_STATE_HOME"), os.Getenv("HOME"); {
	case provided != "":
		folders = append(folders, provided)
	case state != "":
		folders = append(folders, filepath.Join(state, "valkey-front"))
	case home != "":
		folders = append(folders, filepath.Join(home, ".local", "state", "valkey-front"))
	}
	if a.reloadSocket != "" {
		folders = append(folders, filepath.Dir(a.reloadSocket))
	}
	return folders
}

func (a *frontArgs) listenForClients(process *reload.Process) (listeners []net.Listener, err error) {
	if a.port != 0 {
		for host := range strings.SplitSeq(a.bind, ",") {
			l, err := listen(process, strings.TrimSpace(host), a.port)
			if err != nil {
				return nil, err
			}
			listeners = append(listeners, l)
		}
	}
	if a.unixSocket != "" {
		l, err := process.ListenUnix(a.unixSocket, a.unixPerm)
		if err != nil {
			return nil, fmt.Errorf("--unixsocket: %w", err)
		}
		listeners = append(listeners, l)
	}
	return listeners, nil
}

// listen opens a port on one address. As in a server's bind directive, 0.0.0.0 means only IPv4 and :: only IPv6.
func listen(process *reload.Process, host string, port int) (net.Listener, error) {
	network := "tcp4"
	if !hosts.IsAddress(host) {
		return nil, fmt.Errorf("--bind: %q is no IP address", host)
	} else if strings.Contains(host, ":") {
		network = "tcp6"
	}
	return process.Listen(network, net.JoinHostPort(host, strconv.Itoa(port)))
}

package sentinel

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/frontend/web"
	"valkey/internal/clock"
	"valkey/internal/names"
	"valkey/internal/vfs"
	"valkey/quorum"
	"valkey/sentinel/ledger"
	"valkey/sentinel/link"
	"valkey/sentinel/monitor"
)

// Options are the inputs of New.
type Options struct {
	// Config is the loaded configuration, including its sentinel directives.
	Config *configs.Config
	// Version is the Valkey version that this sentinel is compatible with.
	Version string
	// Build is the version of this program.
	Build string
	// Title sets the title shown in the process list. If it is nil, the title is left alone.
	Title *shell.Title
}

// Sentinel is one sentinel process. The Front's lock guards its fields, except those that are set once before Serve
// starts serving, and those that say otherwise.
type Sentinel struct {
	front  session.Front
	config *configs.Config
	table  *command.Table[handler]
	// call is the command being executed. It is reused, so that commands do not allocate.
	call         call
	loops        *netloop.Server
	conns        shell.Conns
	certificates shell.Certificates
	facts        session.Facts
	log          zerolog.Logger
	// logs is the destination that log writes to.
	logs  *shell.Log
	title *shell.Title
	fs    vfs.FS
	// http is nil unless http-port is set.
	http *web.Server
	// feed publishes to the HTTP endpoint /events.
	feed *web.Feed

	// began is the origin of the monitor's time.
	began   time.Time
	monitor *monitor.Monitor
	ledger  *ledger.Ledger
	links   *link.Links
	names   names.Book
	pulse   pulse
	// localIP is the local address of the most recently opened link.
	localIP string

	group *quorum.Group
	// caught is set once the ledger (the group's replicated state) has caught up with every entry that was agreed before
	// this process started.
	caught bool
	// catching is set while catchUp awaits the group's confirmation.
	catching bool
	// toldNewer is when the last warning about an entry from a newer version was logged.
	toldNewer time.Time
	// stood wakes followGroup when the status in the group may have changed. Its capacity is 1.
	stood chan struct{}
	// acquaintDue wakes followGroup once a second. Its capacity is 1.
	acquaintDue chan struct{}
	// reached is set once any watched server has answered.
	reached bool
	// met holds the ids of the discovered sentinels that were last reported to the group.
	met map[string]bool
	// requests is the number given to the last operator request that was passed to the monitor.
	requests uint64
	answers  map[uint64]monitor.Answer
	// wishes holds the clients whose requests the monitor has yet to answer, by request number.
	wishes     map[uint64]*waiter
	waiting    map[*session.Client]*waiter
	admitter   admitter
	desks      frontDesks
	shardPorts shardPorts
	// isolated lists the primaries to which close-when-isolated applied at the last periodic check.
	isolated []string

	logins   *logins
	renewals renewals
	// places maps the id of each member of the group to its address.
	places map[string]string
	// members is the group's member list, refreshed at least once a second.
	members []quorum.Member
	// standing is this sentinel's status in the group, as last passed to the monitor.
	standing monitor.Standing
	// pruneUntil is the time until which a recent RESET keeps dropping members that turn out to be gone.
	pruneUntil time.Time
	// refounds has at most one HISTORY entry: the last time that this process replaced a group that had lost its majority
	// for good.
	refounds []ledger.Decision
	// templated is set if the configuration file lost its saved state since the last run while the log's folder survived,
	// as when the file is rewritten from a template.
	templated bool
	// contactAt is when this sentinel was last in contact with a majority, or when it started.
	contactAt time.Time
	// wasOpen is set if peers could open a link without logging in at any time since this process started.
	wasOpen bool

	saving    saving
	scripting scripting

	// running tracks the goroutines that end with ctx.
	running sync.WaitGroup
	ctx     context.Context
	stop    context.CancelFunc
	// ended is set at shutdown. The monitor is not stepped after that.
	ended bool
	// crashed is set, along with ended, by a simulated crash. Work in progress is then left unfinished.
	crashed bool
}

// New builds a sentinel from its configuration. It does not listen yet; Serve does.
func New(o Options) (*Sentinel, error) {
	s := &Sentinel{
		config: o.Config, title: o.Title, fs: vfs.OS{}, ledger: ledger.New(), stood: make(chan struct{}, 1),
		acquaintDue: make(chan struct{}, 1),
		renewals:    renewals{last: map[string]time.Time{}},
		answers:     map[uint64]monitor.Answer{}, wishes: map[uint64]*waiter{}, waiting: map[*session.Client]*waiter{},
	}
	s.logins = newLogins(s)
	s.desks = newFrontDesks(s)
	s.shardPorts = shardPorts{s: s, proposing: map[string]bool{}, demands: map[string]demand{}}
	c := o.Config
	var err error
	if s.logs, err = shell.OpenLog(&c.Server, 'X'); err != nil {
		return nil, err
	}
	s.log = s.logs.Logger
	s.table = newTable()
	s.facts = shell.Identify(c, "sentinel", o.Version, o.Build)
	s.front.Open(session.Options{Config: c, Commands: &s.table.Catalog, Host: host{s}, Owner: owner{s}})
	s.front.Begin(clock.Read())
	if err := shell.ConfigureUsers(&s.front); err != nil {
		return nil, err
	}
	s.conns.Open(&s.front)
	network := shell.Network(s.log, c, &s.conns)
	network.Park = true
	if s.loops, err = netloop.New(network, &loopHandler{s}); err != nil {
		return nil, err
	}
	s.certificates.Open(&s.front, s.loops, s.fs, s.log)
	if err := s.certificates.Load(); err != nil {
		return nil, fmt.Errorf("cannot configure TLS: %w", err)
	}
	s.names.Warn = func(address string) { s.log.Warn().Str("peer", address).Msg(names.Warning) }
	s.links = link.New(s.dialer())
	s.saving.init()
	s.scripting = newScripting(s.emit)
	return s, nil
}

// Serve listens and watches until ctx ends, a signal arrives or a client sends SHUTDOWN. If it returns ErrCrashed,
// goroutines are still running and the process must exit at once.
func (s *Sentinel) Serve(ctx context.Context) error {
	s.ctx, s.stop = context.WithCancel(ctx)
	defer s.stop()
	signals := shell.CatchSignals()
	go s.onSignals(signals) // The goroutine ends with ctx.
	shell.Greet(s.log, s.config, s.facts)
	s.facts.FileLimit = shell.RaiseFileLimit(s.log, s.config)
	s.loops.SetConnsMax(int(s.config.Maxclients))
	// Listening comes first: owning the port keeps a second process away from this sentinel's files.
	if err := shell.Listen(s.log, s.config, s.loops); err != nil {
		return err
	}
	defer s.loops.CloseListeners()
	if err := s.listenHTTP(); err != nil {
		return err
	}
	if err := shell.WritePidfile(s.config); err != nil {
		s.log.Warn().Err(err).Msg("Cannot write the pidfile")
	}
	defer shell.RemovePidfile(s.config)
	s.identify()
	s.title.Show(s.config, "[sentinel]")
	if err := s.pulse.open(s); err != nil {
		return err
	}
	defer s.pulse.ticker.Stop()
	if err := s.join(); err != nil {
		return err
	}
	s.begin()
	shell.TellReady(s.log, s.config)
	err := s.loops.Run(s.ctx)
	if s.hasCrashed() {
		return ErrCrashed
	}
	s.end()
	return err
}

func (s *Sentinel) hasCrashed() bool {
	s.enter()
	defer s.leave()
	return s.crashed
}

// begin creates the monitor and starts the background goroutines. From here on, shared state needs the lock.
func (s *Sentinel) begin() {
	s.enter()
	defer s.leave()
	s.began = time.Now().Add(-time.Millisecond) // The monitor's time must be above zero.
	s.monitor = monitor.New(s.settings(), s.now())
	if len(s.monitor.Names()) == 0 {
		s.log.Warn().Msg("This sentinel watches no primary: add a line `sentinel monitor`, or tell it by SENTINEL MONITOR")
	}
	s.pulse.timer = time.AfterFunc(time.Hour, s.pulse.expire) // The callback returns at once after the sentinel has ended.
	s.running.Go(s.followLinks)                               // These goroutines end with ctx, and end waits for them.
	s.running.Go(s.pulse.run)
	s.running.Go(s.keepFile)
	s.running.Go(s.runScripts)
	s.running.Go(s.followGroup)
	s.running.Go(func() {
		if err := s.group.Run(s.ctx); err != nil {
			s.log.Error().Err(err).
				Msg("The log of the sentinels' group has failed, this sentinel ends")
			s.stop()
		}
	})
	certificates := make(chan struct{})
	s.running.Go(func() { s.certificates.Reload(s.ctx, certificates) })
	if s.http != nil {
		s.running.Go(func() { s.http.Serve(s.ctx) })
	}
	s.restore()
	s.admitter.s, s.admitter.timer = s, time.AfterFunc(time.Hour, s.admitter.wake)
	s.admitter.Started(s.now(), s.group.Status().Formed)
	s.admitter.step()
}

// end stops all goroutines and closes the links. It notifies no one: to the group, a sentinel that shuts down has
// fallen silent.
func (s *Sentinel) end() {
	shell.TellStopping(s.log, s.config)
	s.stop()
	s.enter()
	s.ended = true
	s.pulse.timer.Stop()
	s.admitter.timer.Stop()
	s.leave()
	s.links.Close()
	s.running.Wait()
	s.log.Info().Msg("Shutdown complete")
}

// onSignals ends the sentinel at SIGTERM or SIGINT. It returns when ctx ends.
func (s *Sentinel) onSignals(ch chan os.Signal) {
	defer signal.Stop(ch)
	select {
	case <-s.ctx.Done():
	case sig := <-ch:
		shell.TellSignal(s.log, sig)
		s.stop()
	}
}

// dialer returns a link.Dialer with the current source address and TLS configuration.
func (s *Sentinel) dialer() link.Dialer {
	return link.Dialer{Source: s.config.BindSourceAddr, TLS: s.certificates.Client(), Names: &s.names}
}

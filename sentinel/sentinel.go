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
	"valkey/internal/vfs"
	"valkey/quorum"
	"valkey/sentinel/ledger"
	"valkey/sentinel/link"
	"valkey/sentinel/monitor"
)

// Options are what New needs of the process.
type Options struct {
	Config  *configs.Config // with what its sentinel lines say
	Version string          // of Valkey that this sentinel is compatible with
	Build   string          // of this program
	Title   *shell.Title    // nil leaves the process list as it is
}

// Sentinel is one sentinel. Fields are guarded by the Front's lock unless they are set once, before Serve serves, or
// say otherwise.
type Sentinel struct {
	front        session.Front
	config       *configs.Config
	table        *command.Table[handler]
	call         call // the one that is executing, kept so that no command allocates one
	loops        *netloop.Server
	conns        shell.Conns
	certificates shell.Certificates
	facts        session.Facts
	log          zerolog.Logger
	logs         *shell.Log // what log writes to
	title        *shell.Title
	fs           vfs.FS
	http         *web.Server // nil without http-port
	feed         *web.Feed   // of its /events

	began   time.Time // the monitor's time zero
	monitor *monitor.Monitor
	ledger  *ledger.Ledger
	links   *link.Links
	pulse   pulse
	localIP string // the near end of the newest link

	group       *quorum.Group
	caught      bool            // the ledger has all that was agreed before this process began
	catching    bool            // the group is asked whether it has
	toldNewer   time.Time       // that an entry of a newer version was refused
	stood       chan struct{}   // of one: the place in the group has changed
	acquaintDue chan struct{}   // of one: a second has passed
	reached     bool            // something that is watched has answered
	met         map[string]bool // the sentinels that the group was told of
	requests    uint64          // of operators, numbered
	answers     map[uint64]monitor.Answer
	wishes      map[uint64]*waiter // operators' requests that the monitor answers later
	waiting     map[*session.Client]*waiter
	admitter    admitter
	isolated    []string // These are the primaries to which close-when-isolated applied at the last beat.

	logins     *logins
	renewals   renewals
	places     map[string]string // of the group's members, by id
	members    []quorum.Member   // as of the last look at the group, at most a second ago
	standing   monitor.Standing  // as the monitor was told
	pruneUntil time.Time         // a RESET drops members that turn out to be gone
	refounds   []ledger.Decision // the last time that this process replaced a stranded group, if it has, for HISTORY
	templated  bool              // the file has lost its state since the last run, and the folder has not
	contactAt  time.Time         // this sentinel was last in contact with a majority, or has started
	wasOpen    bool              // anybody could have a link, once in this process' life

	saving    saving
	scripting scripting

	running sync.WaitGroup // of goroutines that end with ctx
	ctx     context.Context
	stop    context.CancelFunc
	ended   bool // nobody steps any more
	crashed bool // likewise, and what is under way is not brought to its end
}

// New makes a sentinel out of a configuration: everything but listening.
func New(o Options) (*Sentinel, error) {
	s := &Sentinel{
		config: o.Config, title: o.Title, fs: vfs.OS{}, ledger: ledger.New(), stood: make(chan struct{}, 1),
		acquaintDue: make(chan struct{}, 1),
		renewals:    renewals{last: map[string]time.Time{}},
		answers:     map[uint64]monitor.Answer{}, wishes: map[uint64]*waiter{}, waiting: map[*session.Client]*waiter{},
	}
	s.logins = newLogins(s)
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
	s.links = link.New(s.dialer())
	s.saving.init()
	s.scripting = newScripting(s.emit)
	return s, nil
}

// Serve listens and watches until ctx ends, a signal comes or a client asks for a shutdown. After ErrCrashed the
// process is to end at once: goroutines are left behind.
func (s *Sentinel) Serve(ctx context.Context) error {
	s.ctx, s.stop = context.WithCancel(ctx)
	defer s.stop()
	signals := shell.CatchSignals()
	go s.onSignals(signals) // ends with ctx
	shell.Greet(s.log, s.config, s.facts)
	s.facts.FileLimit = shell.RaiseFileLimit(s.log, s.config)
	s.loops.SetConnsMax(int(s.config.Maxclients))
	if err := shell.Listen(s.log, s.config, s.loops); err != nil { // first of all: who has the port has the files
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

// begin starts to watch: from here on the lock guards everything.
func (s *Sentinel) begin() {
	s.enter()
	defer s.leave()
	s.began = time.Now().Add(-time.Millisecond) // the monitor's time is above zero
	s.monitor = monitor.New(s.settings(), s.now())
	if len(s.monitor.Names()) == 0 {
		s.log.Warn().Msg("This sentinel watches no primary: add a line `sentinel monitor`, or tell it by SENTINEL MONITOR")
	}
	s.pulse.timer = time.AfterFunc(time.Hour, s.pulse.expire) // its runs end at once when the sentinel has ended
	s.running.Go(s.followLinks)                               // these end with ctx, and end waits for them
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

// end lets go of everything. Neither the group nor anybody else is told: a sentinel that ends is one that is silent.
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

// dialer is how links are opened now.
func (s *Sentinel) dialer() link.Dialer {
	return link.Dialer{Source: s.config.BindSourceAddr, TLS: s.certificates.Client()}
}

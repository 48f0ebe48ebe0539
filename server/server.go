package server

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/fastclock"
	"valkey/internal/names"
	"valkey/internal/vfs"
	"valkey/server/aclsync"
	"valkey/server/cluster"
	"valkey/server/cluster/shard"
	"valkey/server/cluster/slotmove"
	"valkey/server/commands/families"
	"valkey/server/commands/info"
	"valkey/server/commands/replication"
	"valkey/server/engine"
	"valkey/server/keytransfer"
	"valkey/server/persist"
	"valkey/server/primary"
	"valkey/server/primary/core"
	"valkey/server/repl"
	"valkey/server/replica"
	"valkey/server/sessions"
	"valkey/server/strict"
	"valkey/store"
	"valkey/store/rdb"
)

// Options are the parameters of New.
type Options struct {
	Config *configs.Config
	// Version is the version of Valkey that this server is compatible with.
	Version string
	// Build identifies the build of this program.
	Build string
	// Title sets the process title. If it is nil, the title is left alone.
	Title *shell.Title
	// FS is the file system for the data files; nil means the operating system's.
	FS vfs.FS
	// NoteMode, if not nil, is called under the engine lock before a CONFIG SET of min-sync-replicas takes effect.
	NoteMode func(strict bool)

	// Libraries is nil in the static build, which cannot load shared libraries.
	Libraries AttachLibraries

	// keepsSlots makes the store index keys by slot outside cluster mode too. Replaying a cluster node's AOF may need to
	// drop a slot's keys.
	keepsSlots bool
}

// Server is one data server.
type Server struct {
	config *configs.Config // guarded by the engine lock once Serve has begun
	store  *store.Store
	engine *engine.Engine
	// history is the same as engine.History.
	history  *repl.History
	failover core.Failover
	// takeover is a PSYNC FAILOVER that waits for the end of the stream, or nil. The engine lock guards it.
	takeover *takeover
	// straysDueMs is when stepStrays acts, or 0. The engine lock guards it.
	straysDueMs clock.Instant

	loops *netloop.Server
	log   *shell.Log
	title *shell.Title

	facts        session.Facts
	conns        shell.Conns
	oomScore     shell.OOMScore // guarded by the engine lock
	certificates shell.Certificates
	nextCronMs   clock.Instant // guarded by the engine lock
	// nextTickMs is the latest time at which the first loop ticks next. The engine lock guards it.
	nextTickMs clock.Instant

	migrator keytransfer.Migrator
	workers  workers
	pager    pager
	liveness liveness
	health   health
	primary  primary.Primary
	replica  replica.Replica
	strict   strict.Mode
	sessions sessions.Keeper
	// leaseCheckedNs is when strict mode last checked the lease, by the clock of Front.LastNs.
	leaseCheckedNs int64
	users          aclsync.Sync
	cluster        *cluster.Node   // nil unless cluster-enabled
	mover          *slotmove.Mover // nil unless cluster-enabled
	shard          *shard.Shard    // nil outside a strict cluster
	// pause implements DEBUG PAUSE-AFTER-FORK; see debugging.StopAtCopies.
	pause shell.Pause

	fs       vfs.FS
	storage  persist.Storage
	uploads  persist.Uploads
	shutdown shutdown
	// loaded is set once the data has been loaded at startup. The engine lock guards it.
	loaded bool
	// fatal is the error that forces the server to stop, or nil. The engine lock guards it.
	fatal error

	// ctx ends when the server stops.
	ctx  context.Context
	stop context.CancelFunc
	// ready is closed when the data is loaded.
	ready chan struct{}
	// ballast is an unused allocation that makes the garbage collector run less often on a tiny heap; see collectorFloor.
	ballast []byte
	heap    heapTrimmer
}

// New builds a server from a configuration. It does not listen or load data until Serve is called.
func New(o Options) (*Server, error) {
	s := &Server{
		config: o.Config, title: o.Title, fs: o.FS, ballast: make([]byte, collectorFloor), ready: make(chan struct{}),
	}
	if s.fs == nil {
		s.fs = vfs.OS{}
	}
	c := o.Config
	var err error
	if s.log, err = shell.OpenLog(&c.Server, 'M'); err != nil {
		return nil, err
	}
	s.facts = shell.Identify(c, mode(c.ClusterEnabled), o.Version, o.Build)
	if err := s.openEngine(c.ClusterEnabled || o.keepsSlots); err != nil {
		return nil, err
	}
	s.history = s.engine.History
	s.conns.Open(&s.engine.Front)
	network := shell.Network(s.log.Logger, c, &s.conns)
	network.Lend, network.Allowance = s.engine.Lend, shell.BufferAllowance
	network.MayReceive = s.engine.MayReceive
	if s.loops, err = netloop.New(network, &handler{s: s}); err != nil {
		return nil, err
	}
	s.engine.Memory.SetTLS(s.loops.SecureBytes)
	s.certificates.Open(&s.engine.Front, s.loops, s.fs, s.log.Logger)
	if err := s.certificates.Load(); err != nil {
		return nil, fmt.Errorf("cannot configure TLS: %w", err)
	}
	s.storage.Open(persist.Options{
		Config: c, Engine: s.engine, FS: s.fs, Log: s.log, Version: s.facts.Version, Wake: s.loops.Wake,
	})
	s.fs = s.storage.FS()
	s.pause.Log = s.log
	s.ctx, s.stop = context.WithCancel(context.Background()) // Serve cancels it.
	s.migrator.Open(keytransfer.Options{
		Context: s.ctx, Config: c, Engine: s.engine, Locked: s.batch, Certificates: s.certificates.MigrationClient,
		Log: s.log, Replicas: s.replicasOfTarget,
	})
	s.primary.Open(primary.Options{
		Config: c, Engine: s.engine, Storage: &s.storage, FS: s.fs, Log: s.log, Wake: s.loops.Wake, Pause: &s.pause,
		Awaited: func() bool { return s.awaitsReplicas() || s.uploads.HoldsWrites() }, Users: &s.users,
		Sessions: &s.sessions.Protector, LacksSet: s.strict.LacksSet, AcceptedSet: s.strict.AcceptedSet,
		LacksSpare: s.strict.LacksSpare, Leads: s.strict.Leads, Committed: s.strict.Committed,
	})
	s.uploads.Open(&s.storage, s.primary.DropAll)
	book := &names.Book{Warn: func(address string) { s.log.Warn().Str("peer", address).Msg(names.Warning) }}
	s.replica.Open(replica.Options{
		Context: s.ctx, Config: c, Engine: s.engine, Storage: &s.storage, Log: s.log, Version: s.facts.Version,
		Certificates: s.certificates.Client, DropReplicas: s.primary.DropAll, Pause: &s.pause, Strict: &s.strict,
		Users: &s.users, Sessions: &s.sessions.Protector, EndBatch: s.endBatch, Names: book,
	})
	s.sessions.Open(sessions.Options{
		Engine: s.engine, Log: s.log, SendOutOfBand: s.primary.SendOutOfBand, LendOutOfBand: s.primary.LendOutOfBand,
	})
	s.users.Open(aclsync.Options{Config: c, Engine: s.engine, Log: s.log, Announce: s.primary.AnnounceUsers})
	if err := s.strict.Open(strict.Options{
		Config: c, Engine: s.engine, Storage: &s.storage, FS: s.fs, Log: s.log, RunID: s.facts.RunID,
		Promote: s.promote, Link: &s.replica, Running: s.runningSession,
		IsStarved: s.health.pulse.isStarved, IsDiskFull: s.health.isDiskFull,
		Reconfigured: func() { s.changeMode(o.NoteMode) }, GuardMemory: s.heap.headroom.Guard,
	}); err != nil {
		return nil, err
	}
	if c.Replicaof.Host != "" {
		s.replica.Follow(c.Replicaof, nil) // loadData starts the link, with BeginLoaded.
	}
	s.watchConfig()
	s.watchTLS()
	forecasts := &forecaster{s: s}
	engine.Register[info.Forecaster](s.engine, forecasts)
	s.liveness.s, s.health.s = s, s
	engine.Register[replication.Liveness](s.engine, &s.liveness)
	engine.Register[engine.DiskGuard](s.engine, &s.health)
	rehearsals := &replication.Rehearsals{ProbeDisks: forecasts.probeDisks, Names: book}
	engine.Register[*replication.Rehearsals](s.engine, rehearsals)
	if err := s.openCluster(); err != nil {
		return nil, err
	}
	if err := s.openModulesAndUsers(o.Libraries); err != nil {
		return nil, err
	}
	return s, nil
}

// openEngine makes the store and the engine, with the modules that are on.
func (s *Server) openEngine(keepsSlots bool) error {
	c := s.config
	modules, err := families.Loaded(c)
	if err != nil {
		return err
	}
	table, err := newTable(modules, c.RenameCommand)
	if err != nil {
		return err
	}
	if s.store, err = store.New(store.Options{
		Databases: c.DatabaseCount(), Slots: keepsSlots, HashSeed: hashSeed(c.HashSeed), RandomSeed: randomSeed(),
		Kinds: modules.Kinds(), Allowance: shell.DataAllowance,
	}); err != nil {
		return err
	}
	s.engine = engine.New(engine.Options{
		Config: c, Store: s.store, Commands: table, Modules: modules, Host: host{s}, Seed: randomSeed(),
		Process: host{s}, Storage: persist.Commands{Storage: &s.storage}, Topology: host{s}, Replicas: host{s},
		Migrator: &s.migrator,
		Debug:    debugging{s, &s.storage}, Workers: &s.workers, Headroom: &s.heap.headroom,
		StringMax: int(shell.MachineBytes()), Monotonic: fastclock.New().Now,
	})
	s.workers.s, s.pager = s, pager{s.store, &s.heap.headroom, make(chan struct{}, 1)}
	s.engine.Begin(clock.Read())
	return nil
}

// newTable builds the command table from all command families and modules, and applies rename-command.
func newTable(modules families.Modules, renames []configs.Rename) (*engine.Table, error) {
	table := command.NewTable(modules.Commands()...)
	for _, r := range renames {
		if err := table.Rename(r.From, r.To); err != nil {
			return nil, r.Place.Refuse("rename-command: " + err.Error())
		}
	}
	return table, nil
}

// run listens and serves until ctx ends.
func (s *Server) run(ctx context.Context) error {
	shell.Greet(s.log.Logger, s.config, s.facts)
	shell.WarnOfLocale(s.log.Logger, s.config)
	s.facts.FileLimit = shell.RaiseFileLimit(s.log.Logger, s.config)
	s.loops.SetConnsMax(int(s.config.Maxclients))
	s.loops.SetReserve(s.engine.Front.Reserve())
	// Matched by Valkey's tests: the whole text.
	s.log.Info().Msgf("PID: %d. Server initialized", os.Getpid())
	if err := shell.Listen(s.log.Logger, s.config, s.loops); err != nil {
		return err
	}
	if s.cluster != nil {
		defer func() { s.cluster.Close(s.fatal == nil) }()
		if err := s.cluster.Listen(); err != nil {
			return err
		}
	}
	if err := s.serveHTTP(ctx); err != nil {
		return err
	}
	if err := shell.WritePidfile(s.config); err != nil {
		s.log.Warn().Err(err).Msg("Cannot write the pidfile")
	}
	defer s.cleanup()
	s.title.Show(s.config, "")
	removeStaleFiles(s.log.Logger, s.config.Dir)
	s.storage.Hold(s.config.MarkSaved)
	s.workers.Go(s.pager.run)
	load, keep := make(chan struct{}), make(chan struct{})
	go func() { // owned by run, which waits for it; ends with ctx
		defer close(keep)
		s.storage.Appender.KeepLog(ctx)
	}()
	certificates := make(chan struct{})
	go s.certificates.Reload(ctx, certificates) // Owned by run, which waits for it; ends with ctx.
	began := *s.config                          // A copy, since CONFIG SET may change the original from now on.
	if s.cluster != nil {
		s.cluster.BeginLoading()
	}
	go func() { // Owned by run, which waits for it; ends with the load, or with ctx.
		defer close(load)
		if s.loadData(ctx) {
			shell.TellReady(s.log.Logger, &began)
		}
	}()
	select { // Wait briefly, so that the first clients get no LOADING error if the load is quick.
	case <-load:
	case <-time.After(engine.LoadGrace):
	}
	err := s.loops.Run(ctx)
	shell.TellStopping(s.log.Logger, &began)
	s.stop()
	s.endBusy()
	<-certificates
	<-load
	s.replica.Wait()
	s.migrator.Wait()
	s.workers.running.Wait()
	if s.mover != nil {
		s.mover.Wait()
	}
	if s.shard != nil {
		s.shard.Wait()
	}
	s.storage.Scheduler.Jobs.End()
	<-keep
	s.storage.Appender.CloseLog()
	if s.fatal != nil {
		return s.fatal
	}
	if s.loaded {
		s.storage.Hold(s.strict.Stop)
	}
	// Matched by Valkey's tests: the whole text.
	s.log.Info().Msg("Valkey is now ready to exit, bye bye...")
	if d := &s.shutdown; err == nil && d.Done && d.options.Restart {
		return &shell.RestartError{Delay: time.Duration(d.options.RestartDelayMs) * time.Millisecond}
	}
	return err
}

// loadData loads the data from disk at startup, and reports whether clients are served now. If the load fails it stops
// the server, which must neither serve partial data nor overwrite the files.
func (s *Server) loadData(ctx context.Context) bool {
	err := s.storage.LoadAtStart(ctx)
	if ctx.Err() != nil {
		return false
	}
	if err != nil {
		if corrupt := new(rdb.CorruptError); errors.As(err, &corrupt) && corrupt.Kind == rdb.CorruptContent {
			// Matched by Valkey's tests: the whole text.
			s.log.Warn().Err(err).Msg("Terminating server after rdb file reading failure.")
		} else {
			// Matched by Valkey's tests: "Fatal error loading the DB".
			s.log.Warn().Msg("Fatal error loading the DB; the lines above give the cause")
		}
		s.storage.Appender.Locked(func() { s.fatal = fmt.Errorf("cannot load the data: %w", err) })
		s.stop()
		return false
	}
	s.storage.Appender.Locked(func() {
		_ = s.scoreOOM() // scoreOOM logs its own failures.
		s.strict.Resume()
		s.storage.Serve()
		if s.replica.On() {
			s.replica.BeginLoaded()
		}
		s.loaded = true
		if s.cluster != nil {
			s.followRole()
			s.mover.Tick()
			s.cluster.Begin()
		}
	})
	// Matched by start-up scripts, Testcontainers and Valkey's tests: the whole text.
	s.log.Info().Msg("Ready to accept connections")
	close(s.ready)
	return true
}

// Serve listens and serves until ctx ends, a signal comes or a client asks for a shutdown.
func (s *Server) Serve(ctx context.Context) error {
	s.fitProcs()
	defer s.stop()
	defer context.AfterFunc(ctx, s.stop)()
	ctx = s.ctx
	go s.onSignals(ctx, shell.CatchSignals()) // ends with ctx
	go s.onCrashSignals(ctx)                  // ends with ctx
	paceCollector()
	s.heap.policy.done(readHeap())
	return s.run(ctx)
}

// Close releases the data set and its terabyte of address space. It may be called once Serve has returned. A process
// that is about to exit need not call it.
func (s *Server) Close() error {
	s.engine.Close()
	return s.store.Close()
}

// Ready is closed once the server serves all commands.
func (s *Server) Ready() <-chan struct{} { return s.ready }

func (s *Server) cleanup() {
	shell.RemovePidfile(s.config)
	s.loops.CloseListeners()
}

func randomSeed() uint64 {
	var b [8]byte
	rand.Read(b[:]) // never fails
	return binary.LittleEndian.Uint64(b[:])
}

// hashSeed is the key of the data's hash function: derived from hash-seed where set, so that SCAN's cursors mean the
// same on several servers, else random.
func hashSeed(word string) (seed [16]byte) {
	if word == "" {
		rand.Read(seed[:]) // never fails
		return seed
	}
	sum := sha256.Sum256([]byte(word))
	return [16]byte(sum[:16])
}

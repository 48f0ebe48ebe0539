package server

import (
	"errors"
	"fmt"
	"time"

	"valkey/configs"
	"valkey/frontend/shell"
)

// watchConfig registers what a CONFIG SET does beyond changing the value. All of it runs under the engine lock.
func (s *Server) watchConfig() {
	c, e := s.config, s.engine
	c.OnChange(func() error { s.log.SetFormat(&c.Server); return nil }, "loglevel", "log-format", "log-timestamp-format")
	c.OnChange(func() error { return s.log.Reopen(c.Logfile) }, "logfile")
	c.OnChange(func() error { e.Evictor.SetAging(); return nil }, "maxmemory-policy", "lfu-log-factor", "lfu-decay-time")
	c.OnChange(func() error { e.SetLimits(); return nil }, "hash-max-listpack-entries", "hash-max-listpack-value",
		"set-max-intset-entries", "set-max-listpack-entries", "set-max-listpack-value",
		"zset-max-listpack-entries", "zset-max-listpack-value", "list-max-listpack-size", "list-compress-depth",
		"stream-node-max-bytes", "stream-node-max-entries")
	c.OnChange(func() error { e.Evictor.Start(); return nil }, "maxmemory")
	c.OnChange(e.Evictor.SetDatabases, "evictable-databases")
	c.OnChange(s.setMaxclients, "maxclients")
	c.OnChange(func() error { s.loops.SetReserve(e.Front.Reserve()); return nil },
		"maxclients-reserved", "priority-subnets")
	c.OnChange(func() error { s.conns.SetLimits(); return nil }, "proto-max-bulk-len")
	c.OnChange(func() error {
		defer s.conns.SetLimits()
		return s.users.SetPassword()
	}, "requirepass")
	c.OnChange(func() error {
		e.Front.Users.SetPubSubDefault(c.AclPubsubDefault == configs.PubsubAllChannels)
		return nil
	},
		"acl-pubsub-default")
	c.OnChange(func() error { s.loops.SetQueryBufferMax(int(c.ClientQueryBufferLimit)); return nil },
		"client-query-buffer-limit")
	c.OnChange(func() error { s.loops.SetAcceptMax(int(c.MaxNewConnectionsPerCycle)); return nil },
		"max-new-connections-per-cycle")
	c.OnChange(func() error { s.loops.SetKeepAlive(time.Duration(c.TcpKeepalive) * time.Second); return nil },
		"tcp-keepalive")
	c.OnChange(func() error { return s.rebind(s.loops.Rebind, c.Port, refusalPort) }, "port")
	c.OnChange(func() error {
		if err := s.rebind(s.loops.Rebind, c.Port, refusalBind); err != nil {
			return err
		}
		return s.rebind(s.loops.RebindTLS, c.TlsPort, refusalBind)
	}, "bind")
	c.OnChange(s.scoreOOM, "oom-score-adj", "oom-score-adj-values")
	c.OnChange(s.setLoops, "io-threads")
	c.OnChange(func() error { s.title.Show(c, ""); return nil }, "proc-title-template")
	c.OnChange(func() error { s.history.SetLimit(c.ReplBacklogSize); return nil }, "repl-backlog-size")
	c.OnChange(func() error { e.Repl.RefreshGoodReplicas(); return nil }, "min-replicas-to-write", "min-replicas-max-lag")
	c.OnChange(func() error { return shell.EnterDir(c) }, "dir")
}

// The error texts that CONFIG SET returns when the server cannot listen on the new addresses.
const (
	refusalPort = "Unable to listen on this port. Check server logs."
	refusalBind = "Failed to bind to specified addresses."
)

// rebind switches to the configured addresses, all or none: it listens on the new ones before it closes the old. On
// failure it logs the cause, and returns refusal as the error for the client.
func (s *Server) rebind(listen func([]string, int) error, port int64, refusal string) error {
	var binds []string
	if port != 0 {
		binds = s.config.Bind
	}
	if err := listen(binds, int(port)); err != nil {
		s.log.Warn().Err(err).Msg("Failed listening on new addresses")
		return errors.New(refusal)
	}
	if s.cluster != nil {
		s.cluster.Configure()
	}
	return nil
}

// fitProcs adjusts GOMAXPROCS to the number of goroutines that wait in system calls: the event loops, one more for
// TLS handshakes, and one for strict mode, in which a replica's stream or a primary's fsync does.
func (s *Server) fitProcs() {
	waiters := s.Loops()
	if s.engine.Config.TlsPort != 0 {
		waiters++
	}
	if s.engine.Config.MinSyncReplicas > 0 {
		waiters++
	}
	shell.FitProcs(waiters, s.loops.Affinity())
}

// changeMode prepares the process for a new min-sync-replicas. note is Options.NoteMode.
func (s *Server) changeMode(note func(strict bool)) {
	s.fitProcs()
	if note != nil {
		note(s.config.MinSyncReplicas > 0)
	}
}

// setLoops applies io-threads: it sets how many event loops share the clients that connect from now on.
func (s *Server) setLoops() error {
	s.fitProcs()
	if err := s.loops.SetLoops(s.Loops()); err != nil {
		s.log.Warn().Err(err).Msg("Failed to start event loops")
		return errors.New("the event loops cannot be started")
	}
	return nil
}

// scoreOOM sets the process's score for the kernel's OOM killer, which depends on the server's role.
func (s *Server) scoreOOM() error { return s.oomScore.Apply(s.log.Logger, s.config, s.replica.On()) }

// setMaxclients raises the open-file limit to fit maxclients. It fails if the system does not allow that many files.
func (s *Server) setMaxclients() error {
	want := s.config.Maxclients
	s.facts.FileLimit = shell.RaiseFileLimit(s.log.Logger, s.config)
	s.loops.SetConnsMax(int(s.config.Maxclients))
	if s.config.Maxclients < want {
		//nolint:staticcheck // wire text
		return fmt.Errorf("The operating system is not able to handle the specified number of clients, try with %d",
			s.config.Maxclients)
	}
	return nil
}

// Loops is how many event loops the server runs.
func (s *Server) Loops() int { return max(int(s.config.IoThreads), 1) }

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/redis/go-redis/v9"

	"valkey/testenv/lab"
)

// breakage is what one trial does to a site.
type breakage struct {
	name string
	// task is the one whose dry run is asked.
	task  string
	setup setup
	// strike, unless nil, runs just before the dry run.
	strike func(*site) error
	// isHarmless says that the task has to work. Without it, a dry run that refuses everything would pass.
	isHarmless bool
	// isSeenByCheck says that check has to name what the dry run refuses.
	isSeenByCheck bool
	// failsCheck says that check names a gap, although it is harmless to the task.
	failsCheck bool
	// stopsFailovers says that check fails after the cut-over too. A gap of the way back alone is only a warning.
	stopsFailovers bool
	// after, unless nil, examines the site after a task that has worked.
	after func(*site) error
}

// A group is some of a site's machines.
type group func(*site) []*lab.Host

func application(s *site) []*lab.Host { return []*lab.Host{s.app} }
func oldServer(s *site) []*lab.Host   { return []*lab.Host{s.old} }
func fleet(s *site) []*lab.Host       { return s.fleet }
func firstServer(s *site) []*lab.Host { return s.fleet[:1] }
func lastServer(s *site) []*lab.Host  { return s.fleet[2:] }

// firewall drops the new connections to the servers of a group. Those that are open go on, and so hide the fault.
func firewall(from, to group) func(*site) error {
	return func(s *site) error { return lab.DropNewCalls(from(s), to(s), serverPort) }
}

func onEach(g group, command ...any) func(*site) error {
	return func(s *site) error { return lab.Each(g(s), func(h *lab.Host) error { return s.order(h, command...) }) }
}

func onPrimary(command ...any) func(*site) error {
	return func(s *site) error {
		primary, err := s.primaryAmong(s.fleet...)
		if err != nil {
			return err
		}
		return s.order(primary, command...)
	}
}

// strangeClientCertificate has the old server show a certificate that the fleet does not trust, when it connects.
func strangeClientCertificate(s *site) error {
	return s.order(s.old, "CONFIG", "SET", "tls-client-cert-file", s.stranger.CertFile("node"), "tls-client-key-file",
		s.stranger.KeyFile("node"))
}

// strangeFleetCertificate is the same for the fleet's servers.
func strangeFleetCertificate(s *site) error {
	return onEach(fleet, "CONFIG", "SET", "tls-client-cert-file", s.stranger.CertFile("node"), "tls-client-key-file",
		s.stranger.KeyFile("node"))(s)
}

// cutOffUnusedFrontPort starts a front port without clients on the old replica's machine, which cannot reach the fleet.
func cutOffUnusedFrontPort(s *site) error {
	if err := lab.DropNewCalls([]*lab.Host{s.oldReplica}, s.fleet, serverPort); err != nil {
		return err
	}
	_, err := s.launchFrontPort(s.oldReplica)
	return err
}

// crowd gives the front port more idle clients than the servers of g have room for.
func crowd(g group) func(*site) error {
	const clients = 60
	return func(s *site) error {
		for range clients {
			client := redis.NewClient(s.applicationOptions())
			s.idleClients = append(s.idleClients, client)
			if err := client.Ping(context.Background()).Err(); err != nil {
				return err
			}
		}
		return onEach(g, "CONFIG", "SET", "maxclients", clients/2)(s)
	}
}

func breakages() []breakage { return slices.Concat(beforeCutOver(), beforeGoBack()) }

func beforeCutOver() []breakage {
	withTLS := setup{usesTLS: true}
	all := []breakage{
		{name: "in-nothing", isHarmless: true},
		{name: "in-tls", setup: withTLS, isHarmless: true},
		{name: "in-front-to-fleet", strike: firewall(application, fleet), isSeenByCheck: true},
		{name: "in-front-to-fleet-tls", setup: withTLS, strike: firewall(application, fleet), isSeenByCheck: true},
		{name: "in-front-to-one", strike: firewall(application, lastServer)},
		{name: "in-old-to-fleet", strike: firewall(oldServer, fleet), isSeenByCheck: true},
		{name: "in-old-to-fleet-tls", setup: withTLS, strike: firewall(oldServer, fleet), isSeenByCheck: true},
		{name: "in-within-fleet", strike: firewall(lastServer, firstServer), isSeenByCheck: true},
		{name: "in-fleet-to-old", strike: firewall(fleet, oldServer)},
		{name: "in-old-certificate", setup: withTLS, strike: strangeClientCertificate, isSeenByCheck: true},
		{name: "in-primaryauth", strike: onEach(firstServer, "CONFIG", "SET", "primaryauth", "wrong"), isSeenByCheck: true},
		{name: "in-no-psync", strike: onEach(fleet, "CONFIG", "SET", "primaryuser", "nobody"), isSeenByCheck: true},
		{name: "in-maxclients", strike: crowd(fleet), isSeenByCheck: true},
		{name: "in-min-replicas", strike: onEach(fleet, "CONFIG", "SET", "min-replicas-to-write", 5)},
		{name: "in-no-failover", strike: onEach(oldServer, "ACL", "SETUSER", "default", "-failover")},
		{name: "in-no-config-set", strike: func(s *site) error {
			return errors.Join(s.order(s.old, "CONFIG", "SET", "masterauth", "former"),
				s.order(s.old, "ACL", "SETUSER", "default", "-config|set"))
		}},
		{name: "in-no-login", setup: setup{isOpen: true}, isSeenByCheck: true},
		{name: "in-no-login-relayed", setup: setup{isOpen: true, isRelayed: true}},
		{name: "in-default-login", setup: setup{isOpen: true, sendsPassword: true}, isHarmless: true},
		{
			name: "in-default-login-relayed", setup: setup{isOpen: true, sendsPassword: true, isRelayed: true}, isHarmless: true,
		},
		{name: "in-unused-front", strike: cutOffUnusedFrontPort, isHarmless: true, failsCheck: true},
	}
	for i := range all {
		all[i].task = cutOver
	}
	return all
}

func beforeGoBack() []breakage {
	const script, digest = "return 1", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"
	withTLS := setup{usesTLS: true}
	all := []breakage{
		{name: "back-nothing", isHarmless: true, after: isKeptFromOldSentinels},
		{name: "back-tls", setup: withTLS, isHarmless: true},
		{name: "back-published", setup: setup{isPublished: true}, isHarmless: true, after: announcesAsBefore},
		{name: "back-announced", setup: setup{oldLines: "replica-announce-ip 10.0.99.1\n"}, isHarmless: true},
		{name: "back-priority-0", setup: setup{oldLines: "replica-priority 0\n"}, isHarmless: true},
		{
			name: "back-new-user", strike: onPrimary("ACL", "SETUSER", "late", "on", ">late-secret", "+ping"),
			isHarmless: true, after: func(s *site) error { return s.order(s.oldReplica, "AUTH", "late", "late-secret") },
		},
		{
			name: "back-script", strike: onPrimary("SCRIPT", "LOAD", script), isHarmless: true,
			after: func(s *site) error { return s.order(s.old, "EVALSHA", digest, 0) },
		},
		{name: "back-front-to-old", strike: firewall(application, oldServer), isSeenByCheck: true},
		{name: "back-front-to-old-tls", setup: withTLS, strike: firewall(application, oldServer), isSeenByCheck: true},
		{name: "back-fleet-to-old", strike: firewall(fleet, oldServer), isSeenByCheck: true},
		{name: "back-one-to-old", strike: firewall(lastServer, oldServer), isSeenByCheck: true},
		{name: "back-old-to-fleet", strike: func(s *site) error { return lab.DropCalls(oldServer(s), s.fleet, serverPort) }},
		{
			name: "back-fleet-certificate", setup: withTLS, strike: strangeFleetCertificate, isSeenByCheck: true,
			stopsFailovers: true,
		},
		{
			name: "back-primaryauth", strike: onEach(fleet, "CONFIG", "SET", "primaryauth", "wrong"), isSeenByCheck: true,
			stopsFailovers: true,
		},
		{name: "back-maxclients", strike: crowd(oldServer), isSeenByCheck: true},
		{name: "back-min-replicas", strike: onEach(oldServer, "CONFIG", "SET", "min-replicas-to-write", 5)},
		{name: "back-no-psync", strike: onEach(oldServer, "ACL", "SETUSER", "default", "-psync")},
		{name: "back-no-setuser", strike: onEach(oldServer, "ACL", "SETUSER", "default", "-acl|setuser")},
		{name: "back-user-with-role", strike: func(s *site) error {
			return errors.Join(s.order(s.old, "ACL", "DELUSER", appUser), onPrimary("ACL", "SETROLE", "all", "+@all")(s),
				onPrimary("ACL", "SETUSER", appUser, "role=all")(s))
		}},
	}
	for i := range all {
		all[i].task = goBack
	}
	return all
}

func isKeptFromOldSentinels(s *site) error {
	return lab.Each(s.fleet, func(h *lab.Host) error { return hasDirective(s, h, "replica-announced", "no") })
}

func announcesAsBefore(s *site) error { return hasDirective(s, s.old, "replica-announce-port", "0") }

func hasDirective(s *site, h *lab.Host, name, value string) error {
	reply, err := s.ask(h, "CONFIG", "GET", name)
	if got := fmt.Sprint(reply); err == nil && got != fmt.Sprint([]any{name, value}) {
		return fmt.Errorf("%s has %s, and not %s", h.Name, got, value)
	}
	return err
}

package reload

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/rs/zerolog"

	"valkey/frontport"
)

// parent manages the workers of the service: the current one, and those that it has replaced. One goroutine runs it.
type parent struct {
	*Process
	options Options
	log     zerolog.Logger
	// settings are the arguments and environment that the current worker was started with.
	settings Settings
	// current is the worker that accepts new clients.
	current *worker
	// retired lists the former workers, oldest first. They serve their remaining clients until those leave.
	retired []*worker
}

// runParent serves clients and reloads on request, until the context stopping or the current worker ends. It then stops
// all workers and waits for them.
func (p *Process) runParent(
	ctx, stopping context.Context, o Options, port frontport.Options, listeners []net.Listener,
) error {
	requests, closeSocket, err := takeRequests(o.Socket)
	if err != nil {
		return err
	}
	s := &parent{Process: p, options: o, log: port.Log, settings: o.Settings}
	port.HasFleet = &p.hasFleet
	s.current = serveHere(ctx, o, port, listeners)
	o.Ready()
	for stopping.Err() == nil && !s.current.hasEnded() {
		select {
		case <-stopping.Done():
		case <-s.current.ended:
		case <-p.reloads:
			_ = s.reload(ctx, stopping, s.settings) // reload logs the outcome.
		case r := <-requests:
			r.answer(s.reload(ctx, stopping, r.settings))
		}
	}
	closeSocket()
	return s.stop(stopping.Err() != nil)
}

// reload replaces the current worker with a new process. On failure the current worker keeps running.
func (s *parent) reload(ctx, stopping context.Context, settings Settings) error {
	s.log.Info().Str("program", s.program).Msg("Reloading")
	kind := asReload
	if !s.hasFleet.Load() || s.options.ChangesList != nil && s.options.ChangesList(s.settings, settings) {
		kind = asStart
	}
	next, listening, err := s.startSuccessor(ctx, stopping, settings, kind)
	if err != nil {
		s.log.Error().Err(err).Msg("The reload has failed, and has changed nothing")
		return err
	}
	s.hasFleet.Store(true)
	s.listening.removeFiles(listening)
	s.listening.close()
	s.listening = listening
	next.give(accept)
	s.current.give(retire)
	s.retired = append(slices.DeleteFunc(s.retired, (*worker).hasEnded), s.current)
	outdated := max(0, len(s.retired)-retiredMax)
	for _, w := range s.retired[:outdated] {
		w.give(drain)
	}
	// With outdated sentinels or an outdated password, the former workers could miss the next failover.
	if !settings.equal(s.settings, s.options.PasswordVariable) {
		for _, w := range s.retired[outdated:] {
			w.renew(settings.withOnly(s.options.PasswordVariable))
		}
	}
	s.current, s.settings = next, settings
	s.log.Info().Int("new_pid", next.pid).Int("former_processes", len(s.retired)).Int("draining", outdated).
		Msg("The reload is complete")
	return nil
}

// stop ends all workers and waits for them. If the current worker has failed, no process accepts clients. The others
// are then killed, so that the supervisor can restart the service at once.
func (s *parent) stop(signalled bool) error {
	s.listening.removeFiles(nil)
	s.listening.close()
	var failure error
	if !signalled && s.current.failure != nil {
		failure = fmt.Errorf("process %d has failed: %w", s.current.pid, s.current.failure)
	}
	all := slices.Concat(s.retired, []*worker{s.current})
	for _, w := range all {
		if failure != nil {
			w.kill()
		} else {
			w.give(stop)
		}
	}
	for _, w := range all {
		<-w.ended
	}
	return failure
}

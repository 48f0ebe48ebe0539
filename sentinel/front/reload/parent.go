package reload

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/rs/zerolog"

	"valkey/sentinel/front"
)

// parent keeps the workers of a service. One goroutine runs it.
type parent struct {
	*Process
	options  Options
	log      zerolog.Logger
	settings Settings  // The current worker has them.
	current  *worker   // It accepts the clients.
	retired  []*worker // They serve theirs out. The oldest comes first.
}

// runParent reloads on request until stopping ends or the current worker does, and then waits for all workers.
func (p *Process) runParent(
	ctx, stopping context.Context, o Options, port front.Options, listeners []net.Listener,
) error {
	requests, closeSocket, err := takeRequests(o.Socket)
	if err != nil {
		return err
	}
	s := &parent{Process: p, options: o, log: port.Log, settings: o.Settings, current: serveHere(ctx, port, listeners)}
	o.Ready()
	for stopping.Err() == nil && !s.current.hasEnded() {
		select {
		case <-stopping.Done():
		case <-s.current.ended:
		case <-p.reloads:
			_ = s.reload(ctx, stopping, s.settings) // The log has the outcome.
		case r := <-requests:
			r.answer(s.reload(ctx, stopping, r.settings))
		}
	}
	closeSocket()
	return s.stop(stopping.Err() != nil)
}

// reload replaces the current worker, which stays as it is if that fails.
func (s *parent) reload(ctx, stopping context.Context, settings Settings) error {
	s.log.Info().Str("program", s.program).Msg("Reloading")
	next, listening, err := s.startSuccessor(ctx, stopping, settings)
	if err != nil {
		s.log.Error().Err(err).Msg("The reload has failed, and has changed nothing")
		return err
	}
	s.listening.close()
	s.listening = listening
	next.give(accept)
	s.current.give(retire)
	s.retired = append(slices.DeleteFunc(s.retired, (*worker).hasEnded), s.current)
	// Former settings may name sentinels or a password that are gone, and so miss the next failover.
	outdated := len(s.retired)
	if settings.equal(s.settings, s.options.PasswordVariable) {
		outdated = max(0, len(s.retired)-retiredMax)
	}
	for _, w := range s.retired[:outdated] {
		w.give(drain)
	}
	s.current, s.settings = next, settings
	s.log.Info().Int("new_pid", next.pid).Int("former_processes", len(s.retired)).Int("draining", outdated).
		Msg("The reload is complete")
	return nil
}

// stop ends all workers. If the current one has failed, nobody accepts clients. The others are then killed, so that the
// supervisor can start the service again at once.
func (s *parent) stop(signalled bool) error {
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

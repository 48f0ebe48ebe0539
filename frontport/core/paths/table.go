package paths

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"valkey/protocol/checkin"
)

// Table knows the way to each server. The zero value is ready, once it has Random.
type Table struct {
	// Random lets front ports that have started together drift apart.
	Random *rand.Rand

	scene Scene
	paths map[string]*path
	// repliedAt is when the primary last sent something to a client or on a link.
	repliedAt time.Duration
	// servedAt is when a primary was last taken to serve. No client has waited since before then.
	servedAt time.Duration
	// removedAt is when the scene last became that of a removed shard. Before awaitedUntil, that shard's primary is not
	// given up for a silence that began earlier.
	removedAt, awaitedUntil time.Duration
}

// Scene is what the sentinels have told the front port.
type Scene struct {
	// Primary is a host:port, or "". Servers are all that answer the sentinels; stock and older ones name none.
	Primary string
	Servers []string
	UsesTLS bool
	// CanAsk is set if the front port knows whether the servers use TLS, and has what they need. Otherwise a probe only
	// connects. A server with TLS may log that, so it is then probed only when in doubt.
	CanAsk bool
	// IsStranded says that no sentinel is in reach, of which the servers are told.
	IsStranded bool
	// LacksMajority says that most sentinels are out of reach. The front port and its primary may be cut off together.
	LacksMajority bool
	IsCrowded     bool

	isRemoved, wasDown bool
}

// Probe is an order to try a server.
type Probe struct {
	Address     string
	IsOfPrimary bool
	// Asks is Scene.CanAsk.
	Asks, UsesTLS, IsStranded bool
	// IsAnonymous leaves the front port's certificate out. The shell sets it to find Outcome.AdmitsAnonymous.
	IsAnonymous bool
}

// Result says how far a probe has come.
type Result uint8

// The results. A server that takes the connection counts as Serving for a probe that does not ask.
const (
	Serving     Result = iota // The server would serve a client.
	Unavailable               // It says that it is no primary, or one without a lease.
	Refusing                  // It turns the connection away with an error, as at maxclients.
	Silent                    // It takes the connection, and does not answer.
	Distrusted                // One end does not accept the other's certificate.
	Unreachable               // No connection is made, or it breaks.
)

// Outcome is the end of a probe.
type Outcome struct {
	Result Result
	// Cause is nil only for Serving.
	Cause error
	// IsRejected says, for Distrusted, that the certificate is the front port's. A server takes no new session on a
	// link whose certificate it has stopped accepting.
	IsRejected bool
	// AdmitsAnonymous says, with IsRejected, that the server would serve a client that shows no certificate.
	AdmitsAnonymous bool
	// IsFull says, for Refusing, that the server has its maxclients.
	IsFull bool
	// IsNoted says that the server has taken note of a stranded front port.
	IsNoted bool
}

type path struct {
	// beganAt is the start of the last probe, which is under way while isProbing is set.
	beganAt, dueAt time.Duration
	isProbing      bool
	wasStranded    bool

	// last is the outcome of the probe that began at triedAt.
	last    Outcome
	triedAt time.Duration
	// failingSince is when the first in a row of probes began that found the primary not Serving.
	failingSince time.Duration
	// misses counts the probes in a row that have not reached the server.
	misses int
	// reachedAt is when the last probe began, if the server has admitted it. Otherwise it is 0.
	reachedAt time.Duration
	tally     Tally
	// hasFailedClient is set from DialFailed until a probe finds the server Serving.
	hasFailedClient bool
}

// never is the dueAt of a server that is probed only when in doubt.
const never = time.Duration(1<<63 - 1)

// Follow takes up a new scene.
func (t *Table) Follow(scene Scene, now time.Duration) {
	before := t.scene
	t.scene = scene
	if t.paths == nil {
		t.paths = map[string]*path{}
	}
	addresses := t.addresses()
	maps.DeleteFunc(t.paths, func(address string, _ *path) bool { return !slices.Contains(addresses, address) })
	for _, address := range addresses {
		if t.paths[address] == nil {
			t.paths[address] = &path{dueAt: never}
			// Even without TLS of its own, a front port connects once to a server that the sentinels have added. That is how
			// they have the destination of a move tried.
			if len(before.Servers) > 0 && slices.Contains(scene.Servers, address) {
				t.paths[address].dueAt = now
			}
		}
		if p := t.paths[address]; t.isRoutine(address) && (p.dueAt == never || scene.IsStranded && !p.wasStranded) {
			p.dueAt = now
		}
	}
	if scene.Primary != before.Primary {
		t.passFailureOn(before.Primary, now)
		if p := t.paths[scene.Primary]; p != nil && p.last.Result > Unavailable { // It may have been loading.
			t.Doubt(DoubtEvery)
		}
	}
	if scene.isRemoved && !before.isRemoved {
		t.noteRemoval(now)
	}
	if scene.LacksMajority && !before.LacksMajority && scene.CanAsk {
		t.Doubt(0)
	}
}

// passFailureOn is due when the primary changes. What a replica has answered says nothing about it as the primary. But
// if the path to it has failed too, the clients' trouble goes on.
func (t *Table) passFailureOn(former string, now time.Duration) {
	since := now
	if p := t.paths[former]; p != nil && p.failingSince != 0 {
		if p.misses > 0 {
			since = p.failingSince
		}
		p.failingSince = 0
	}
	if p := t.paths[t.scene.Primary]; p != nil && p.misses > 0 {
		p.failingSince = since
	}
}

func (t *Table) addresses() []string {
	if s := &t.scene; s.Primary != "" && !slices.Contains(s.Servers, s.Primary) {
		return append(slices.Clip(s.Servers), s.Primary)
	}
	return t.scene.Servers
}

// isRoutine reports whether a server is probed without a reason.
func (t *Table) isRoutine(address string) bool {
	return t.scene.CanAsk && (t.scene.IsStranded || slices.Contains(t.scene.Servers, address))
}

// Doubt has the primary probed as soon as the last probe is so old.
func (t *Table) Doubt(age time.Duration) {
	switch p := t.paths[t.scene.Primary]; {
	case p == nil || p.isProbing:
	case p.beganAt == 0:
		p.dueAt = 0
	default:
		p.dueAt = min(p.dueAt, p.beganAt+age)
	}
}

// DialFailed says that a connection to the primary could not be made for a client.
func (t *Table) DialFailed() {
	if p := t.paths[t.scene.Primary]; p != nil {
		p.hasFailedClient = true
	}
	t.Doubt(DoubtEvery)
}

// Due returns the probes to begin now. Each must end in Record.
func (t *Table) Due(now time.Duration) (probes []Probe) {
	s := &t.scene
	for _, address := range t.addresses() {
		if p := t.paths[address]; !p.isProbing && now >= p.dueAt {
			p.beganAt = now
			p.isProbing = true
			p.wasStranded = s.IsStranded
			probes = append(probes, Probe{
				Address: address, IsOfPrimary: address == s.Primary, Asks: s.CanAsk, UsesTLS: s.UsesTLS, IsStranded: s.IsStranded,
			})
		}
	}
	return probes
}

// Record takes the outcome of a probe, and reports whether the server has just become lost.
func (t *Table) Record(address string, o Outcome, now time.Duration) (isLost bool) {
	p := t.paths[address]
	if p == nil || !p.isProbing {
		return false
	}
	wasRefusing := p.last.Result == Refusing // A full server has still served the clients that it has.
	p.isProbing = false
	p.last, p.triedAt = o, p.beganAt
	p.reachedAt = 0
	if o.Result <= Unavailable {
		p.reachedAt = p.beganAt
	}
	if o.Result == Serving || address != t.scene.Primary {
		p.failingSince, p.hasFailedClient = 0, false
	} else if p.failingSince == 0 || wasRefusing {
		p.failingSince = max(p.beganAt, now-2*ProbeMax) // For any longer time, the front port was frozen.
	}
	if address == t.scene.Primary && (o.Result == Serving || o.IsFull) {
		t.servedAt = p.beganAt
	}
	if o.Result == Distrusted || o.Result == Unreachable {
		p.misses++
	} else {
		p.misses = 0
	}
	if o.Result == Unreachable {
		p.tally.failed++
	} else {
		p.tally.connected++
	}
	p.dueAt = never
	if pause := t.pauseAfter(address, p); pause != never {
		p.dueAt = now + pause - time.Duration(t.Random.Int64N(int64(pause/4)+1))
	}
	return p.misses == lostAfterProbes
}

// AnsweredLate says that a server has answered a probe that was recorded as Silent. A server that goes from one slow
// command to the next may answer no probe in time, so its silence begins again here.
func (t *Table) AnsweredLate(address string, now time.Duration) {
	if p := t.paths[address]; p != nil && p.last.Result == Silent && p.failingSince != 0 {
		p.failingSince, t.servedAt = now, now
	}
}

// Replied says when the primary last sent something to a client or on a link.
func (t *Table) Replied(at time.Duration) { t.repliedAt = max(t.repliedAt, at) }

func (t *Table) pauseAfter(address string, p *path) time.Duration {
	isFailing := p.misses > 0 || address == t.scene.Primary && p.last.Result != Serving
	pause := ProbeEvery
	switch {
	case p.last.IsNoted, t.scene.isRemoved && !isFailing:
		return DoubtEvery
	case isFailing && (p.last.Result != Distrusted || p.misses < lostAfterProbes): // A server logs failed handshakes.
		pause = DoubtEvery
	case isFailing:
	case !t.isRoutine(address):
		return never
	case t.scene.UsesTLS:
		pause = probeWithTLSEvery
	}
	if t.scene.IsCrowded {
		pause *= checkin.CrowdFactor
	}
	return pause
}

// Tally counts the probes of the primary, for Flow.Judge.
type Tally struct{ connected, failed uint32 }

// HasConnectedSince reports whether a probe has reached the primary since the earlier tally.
func (t Tally) HasConnectedSince(earlier Tally) bool { return t.connected != earlier.connected }

// Tally returns the present counts.
func (t *Table) Tally() Tally {
	if p := t.paths[t.scene.Primary]; p != nil {
		return p.tally
	}
	return Tally{}
}

// Failure returns the last outcome for the primary, and since when it has not been found Serving, or 0.
func (t *Table) Failure() (last Outcome, since time.Duration) {
	if p := t.paths[t.scene.Primary]; p != nil && p.failingSince != 0 {
		return p.last, p.failingSince
	}
	return Outcome{}, 0
}

// UnavailableSince returns since when the primary is taken not to serve, by its own word, or 0.
func (t *Table) UnavailableSince() time.Duration {
	switch last, since := t.Failure(); {
	case last.Result != Unavailable:
		return 0
	case t.scene.LacksMajority:
		return max(since-isolationNotice, 1)
	default:
		return since
	}
}

// UnservedSince is UnavailableSince, but also counts a primary that is Silent to its clients too.
func (t *Table) UnservedSince() time.Duration {
	if last, since := t.Failure(); last.Result == Silent {
		return max(since, t.repliedAt)
	}
	return t.UnavailableSince()
}

// Lost returns those of Scene.Servers that the front port does not reach. One that is Silent may only be busy, so it
// counts just if it is the primary, and has been so for longer than the sentinels would allow.
func (t *Table) Lost(busyFailover, now time.Duration) (addresses []string) {
	last, _ := t.Failure()
	isMute := last.Result == Silent && now-t.UnservedSince() >= busyFailover
	for _, address := range t.scene.Servers {
		if t.paths[address].misses >= lostAfterProbes || isMute && address == t.scene.Primary {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// Reached returns checkin.Report.Reached.
func (t *Table) Reached(now time.Duration) map[string]uint32 {
	ages := map[string]uint32{}
	for _, address := range t.scene.Servers {
		if at := t.paths[address].reachedAt; at != 0 {
			ages[address] = uint32(min((now - at).Milliseconds(), math.MaxUint32))
		}
	}
	return ages
}

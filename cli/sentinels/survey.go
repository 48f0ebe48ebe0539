package sentinels

import (
	"fmt"
	"io"
	"sync"

	"valkey/frontend/resp"
)

// survey is what the servers and the listed sentinels of one fleet say about themselves.
type survey struct {
	primary Row
	// servers has the primary first.
	servers []surveyed
	// sentinels has the record of the primary from each listed sentinel that answers, by the sentinel's address.
	sentinels map[string]Row
	// hasSpareSentinel is set if a failover could be decided without any one of the sentinels that answer.
	hasSpareSentinel bool
}

// surveyed is one server of a survey.
type surveyed struct {
	// record is the sentinel's view of it.
	record Row
	// info is nil if the server does not answer.
	info Row
	// slowlog is the reply to SLOWLOG GET.
	slowlog resp.Value
}

// surveys asks the servers and the sentinels of each primary.
func (k *knowledge) surveys(primaries []Row) ([]survey, error) {
	all := make([]survey, len(primaries))
	for i, p := range primaries {
		replicas, err := ownView(k.conn, "REPLICAS", p["name"])
		if err != nil {
			return nil, err
		}
		all[i] = survey{primary: p, sentinels: map[string]Row{k.asked.Address(): p}, hasSpareSentinel: k.hasSpare(p)}
		for address, records := range k.others {
			all[i].sentinels[address] = records[p["name"]]
		}
		for _, record := range append([]Row{p}, replicas...) {
			all[i].servers = append(all[i].servers, surveyed{record: record})
		}
	}
	turns := make(chan struct{}, fleetsAtOnce)
	var running sync.WaitGroup
	for _, fleet := range all {
		turns <- struct{}{}
		running.Go(func() { // The goroutine ends within askMax per request.
			defer func() { <-turns }()
			for i := range fleet.servers {
				k.group.fill(&fleet.servers[i])
			}
		})
	}
	running.Wait()
	return all, nil
}

// hasSpare reports whether the members that answer exceed both the primary's quorum and a majority of the voters.
func (k *knowledge) hasSpare(primary Row) bool {
	var voters, answering, answeringVoters int64
	for _, m := range k.members {
		votes, answers := m["role"] == "voter", m.Int("silent-ms") <= silentMax.Milliseconds()
		if votes {
			voters++
		}
		if answers {
			answering++
		}
		if votes && answers {
			answeringVoters++
		}
	}
	return answering > primary.Int("quorum") && answeringVoters > voters/2+1
}

// fill completes s, as far as the server answers.
func (g *Group) fill(s *surveyed) {
	if Unreachable(s.record) {
		return
	}
	t := g.Server(s.record)
	conn, err := dial(&t)
	if err != nil {
		return
	}
	defer conn.Close()
	if v, err := conn.Do("INFO"); err == nil && !v.IsError() {
		s.info = Info(v)
		s.slowlog, _ = conn.Do("SLOWLOG", "GET", slowlogRead) // After an error the reply is no list, which is reported.
	}
}

// saySurveys writes what each fleet promises, how far back it can go, and which servers are returning.
func (k *knowledge) saySurveys(w io.Writer, primaries []Row) error {
	all, err := k.surveys(primaries)
	for _, fleet := range all {
		name, p := fleet.primary["name"], fleet.promise()
		k.sayMove(w, fleet)
		fmt.Fprintf(w, "%s: %s\n", name, p)
		if p.LongCommand != nil {
			fmt.Fprintf(w, "%s: warning: %s\n", name, p.LongCommand)
		}
		past := fleet.past()
		if past.OldestMs > 0 {
			fmt.Fprintf(w, "%s: %s\n", name, past)
		}
		archives := fleet.servers[0].info.Archives()
		for _, a := range archives {
			fmt.Fprintf(w, "%s: %s\n", name, a.line(len(archives)))
		}
		if len(past.Short) > 0 {
			fmt.Fprintf(w, "%s: warning: %s\n", name, past.warning())
		}
		for _, r := range fleet.returning() {
			fmt.Fprintf(w, "%s: %s %s\n", name, r.Address, r.Text)
		}
	}
	return err
}

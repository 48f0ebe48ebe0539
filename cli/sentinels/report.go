package sentinels

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// report is the output of `status --json`. Programs read it, so fields are only ever added, and lists are never null.
type report struct {
	Sentinel string `json:"sentinel"`
	// Group is null for Valkey's sentinels, which form no group.
	Group     *groupReport    `json:"group"`
	Primaries []primaryReport `json:"primaries"`
	Clusters  []clusterReport `json:"clusters"`
	Notes     []string        `json:"notes"`
}

type groupReport struct {
	ID        string         `json:"id"`
	State     string         `json:"state"`
	Term      int64          `json:"term"`
	Voters    int64          `json:"voters"`
	InContact bool           `json:"in-contact"`
	Members   []memberReport `json:"members"`
}

type memberReport struct {
	ID       string `json:"id"`
	Address  string `json:"address"`
	Role     string `json:"role"`
	Leader   bool   `json:"leader"`
	SilentMs int64  `json:"silent-ms"`
}

type primaryReport struct {
	Name             string          `json:"name"`
	Address          string          `json:"address"`
	Health           string          `json:"health"`
	Epoch            int64           `json:"epoch"`
	FailoverPossible bool            `json:"failover-possible"`
	Obstacle         string          `json:"obstacle"`
	Warnings         string          `json:"warnings"`
	Undone           string          `json:"undone"`
	FrontWarnings    string          `json:"front-warnings"`
	Replicas         []replicaReport `json:"replicas"`
	// LastBackupMs is a Unix time in milliseconds, or 0 if no backup is known.
	LastBackupMs int64 `json:"last-backup-ms"`
	past
	// Promise is null under --check, which asks no server.
	Promise *promise `json:"promise"`
	// Move is null without move-from.
	Move *move `json:"move"`
	// Returning and Archives are empty under --check.
	Returning []returning `json:"returning"`
	Archives  []Archive   `json:"archives"`
}

type replicaReport struct {
	Address  string `json:"address"`
	Health   string `json:"health"`
	Priority int64  `json:"priority"`
}

// report writes the status as one line of JSON.
func (k *knowledge) report(w io.Writer) (err error) {
	r := report{Sentinel: k.asked.Address(), Notes: []string{}}
	if r.Group, err = k.reportGroup(); err != nil {
		return err
	}
	primaries, err := k.primaries()
	if err != nil {
		return err
	}
	r.Clusters = clustersOf(primaries)
	for _, p := range primaries {
		entry, err := k.reportPrimary(p)
		if err != nil {
			return err
		}
		r.Primaries = append(r.Primaries, entry)
	}
	if !k.checking {
		var told, notes strings.Builder
		if err := k.warnOfAll(&told, primaries); err != nil {
			return err
		}
		if err := k.notes(&notes, primaries, told.String()); err != nil {
			return err
		}
		for line := range strings.Lines(notes.String()) {
			r.Notes = append(r.Notes, strings.TrimSpace(line))
		}
		surveys, err := k.surveys(primaries)
		if err != nil {
			return err
		}
		for i, fleet := range surveys {
			r.Primaries[i].past = fleet.past()
			r.Primaries[i].Promise = new(fleet.promise())
			r.Primaries[i].Returning = fleet.returning()
			r.Primaries[i].Archives = fleet.servers[0].info.Archives()
			if m := r.Primaries[i].Move; m != nil {
				m.Frozen = k.group.frozenServers(fleet.primary)
			}
		}
	}
	return json.NewEncoder(w).Encode(r)
}

func (k *knowledge) reportGroup() (g *groupReport, err error) {
	v, err := k.conn.Do("SENTINEL", "QUORUM", "STATUS")
	if err != nil || v.IsError() {
		return nil, err
	}
	status := Fields(v)
	g = &groupReport{
		ID: status["group-id"], State: status["state"], Term: status.Int("term"), Voters: status.Int("voters"),
		InContact: status["in-contact"] == "yes", Members: []memberReport{},
	}
	for _, m := range k.members {
		g.Members = append(g.Members, memberReport{
			ID: m["id"], Address: m["address"], Role: m["role"], Leader: m["leader"] == "yes", SilentMs: m.Int("silent-ms"),
		})
	}
	return g, nil
}

func (k *knowledge) reportPrimary(p Row) (r primaryReport, err error) {
	r = primaryReport{
		Name: p["name"], Address: p.Addr(), Health: health(p), Epoch: p.Int("config-epoch"), Warnings: p["warnings"],
		Replicas: []replicaReport{}, Returning: []returning{},
		Archives: []Archive{}, Undone: p["undone"], Move: moveOf(p),
		FrontWarnings: p["front-warnings"],
	}
	if r.Obstacle, err = k.obstacle(p); err != nil {
		return r, err
	}
	r.FailoverPossible = r.Obstacle == ""
	if !r.FailoverPossible {
		k.stuck = append(k.stuck, r.Name)
	}
	history, _ := table(k.conn, "HISTORY", r.Name) // Valkey's sentinels keep no history.
	for _, d := range history {
		if d["what"] == "backup" {
			r.LastBackupMs = d.Int("time-ms")
		}
	}
	replicas, err := ownView(k.conn, "REPLICAS", r.Name)
	for _, row := range replicas {
		r.Replicas = append(r.Replicas, replicaReport{row.Addr(), health(row), row.Int("slave-priority")})
	}
	return r, err
}

// failureJSON returns the line that `status --json -w` prints instead of a report after an error.
func failureJSON(err error) string {
	line, _ := json.Marshal(map[string]string{"error": fmt.Sprint(err)}) // Strings always encode.
	return string(line) + "\n"
}

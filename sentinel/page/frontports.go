package page

import (
	"cmp"
	"slices"

	"valkey/frontend/web"
	"valkey/sentinel/frontports"
	"valkey/sentinel/warning"
)

// frontPortsShown is how many front ports /topology lists for a primary.
const frontPortsShown = 24

// frontPorts are those of one primary that this sentinel knows.
type frontPorts struct {
	Count    int `json:"count"`
	Troubled int `json:"troubled"`
	// Listed has those in trouble first.
	Listed []frontPort `json:"listed"`

	all []frontports.Port
}

type frontPort struct {
	Address string `json:"address"`
	Text    string `json:"text"`
	// Code is that of its warning.
	Code    string `json:"code,omitempty"`
	Clients uint32 `json:"clients"`
	Former  bool   `json:"former,omitempty"`
}

func newFrontPorts(all []frontports.Port) frontPorts {
	f := frontPorts{Count: len(all), Listed: []frontPort{}, all: all}
	for i := range all {
		p := &all[i]
		shown := frontPort{Address: p.Address.String(), Text: p.Text(), Clients: p.Clients, Former: p.IsFormer}
		if p.Trouble != nil {
			shown.Code = p.Trouble.Code
			f.Troubled++
		}
		f.Listed = append(f.Listed, shown)
	}
	slices.SortStableFunc(f.Listed, func(a, b frontPort) int { return cmp.Compare(b.Code, a.Code) })
	f.Listed = f.Listed[:min(len(all), frontPortsShown)]
	return f
}

// with returns the addresses of the front ports that have one of the given troubles.
func (f *frontPorts) with(kinds ...*warning.Kind) (addresses []string) {
	for i := range f.all {
		if p := &f.all[i]; slices.Contains(kinds, p.Trouble) {
			addresses = append(addresses, p.Address.String())
		}
	}
	return addresses
}

func (f *frontPorts) counted() string {
	return plural(f.Count, "known front port", "known front ports")
}

func addFrontPorts(m *web.Metrics, name string, f *frontPorts) {
	m.Gauge("sentinel_front_ports", "Processes of front ports that this sentinel knows.", float64(f.Count),
		"master_name", name)
	for _, kind := range warning.OfFrontPorts() {
		n := count(f.all, func(p frontports.Port) bool { return p.Trouble == kind })
		m.Gauge("sentinel_front_ports_troubled", "Those of them that have the warning with a code.", float64(n),
			"master_name", name, "code", kind.Code)
	}
}

package main

import (
	"slices"
	"strings"
	"testing"
)

func mustChoose(t *testing.T, o options) []crossing {
	t.Helper()
	planned, err := o.choose()
	if err != nil {
		t.Fatal(err)
	}
	return planned
}

func TestEveryBreakageIsPlannedAloneAndInAPair(t *testing.T) {
	planned := mustChoose(t, options{seed: 1, breakages: 200})
	if len(planned) != 200 {
		t.Fatalf("%d trials are planned", len(planned))
	}
	sizes, lost := map[*breakage][]int{}, map[loss]bool{}
	for _, c := range planned {
		lost[c.scenario.loss] = true
		for _, f := range c.scenario.faults {
			sizes[f.breakage] = append(sizes[f.breakage], len(c.scenario.faults))
			if f.needsTLS && !c.feature.tls || !slices.Contains(f.possibleScopes(), f.scope) {
				t.Errorf("%v cannot have %v", c, c.scenario)
			}
		}
	}
	for _, b := range breakages {
		if !slices.Contains(sizes[b], 1) || !slices.Contains(sizes[b], 2) {
			t.Errorf("%s is only in scenarios with %v faults", b.name, sizes[b])
		}
	}
	if len(lost) != 1+fleetSize {
		t.Errorf("the only losses are %v", lost)
	}
}

func TestRoundRepeatsItsTrial(t *testing.T) {
	want := mustChoose(t, options{seed: 7, breakages: 200})[59]
	got := mustChoose(t, options{seed: 7, breakages: 10, round: 60})
	if len(got) != 1 || got[0].label() != want.label() || got[0].scenario.String() != want.scenario.String() {
		t.Errorf("got %v, want %v with %v", got, want, want.scenario)
	}
}

func TestBreakagesAreChosenByName(t *testing.T) {
	o := options{breakages: 3, broken: "link-cut@1+no-psync@23,paused", lost: "machine-2"}
	var got []string
	for _, c := range mustChoose(t, o) {
		got = append(got, c.scenario.String())
	}
	const pair = "BREAK=no-psync@23+link-cut@1 LOSE=machine-2"
	if want := []string{pair, "BREAK=paused@123 LOSE=machine-2", pair}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFaultsOfOneKindStrikeDifferentMachines(t *testing.T) {
	for _, c := range mustChoose(t, options{breakages: 20, broken: "renamed-config+priority-0"}) {
		if f := c.scenario.faults; strings.ContainsAny(string(f[0].scope), string(f[1].scope)) {
			t.Errorf("planned %v", c.scenario)
		}
	}
}

func TestImpossibleScenariosAreRefused(t *testing.T) {
	for want, o := range map[string]options{
		"no breakage is named": {broken: "nothing+"},
		"cannot strike":        {broken: "server-down@1"},
		"-lose takes":          {lost: "machine-4"},
		"no trial can combine": {broken: "other-issuer", only: "expiry"},
		"negative":             {round: -1},
	} {
		o.breakages = 1
		if _, err := o.choose(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestNoRestartIsPlannedWhileSyncsFail(t *testing.T) {
	for _, c := range mustChoose(t, options{seed: 2, breakages: 200}) {
		if s := c.scenario.String(); strings.Contains(s, "sync-buffer-limit") && strings.Contains(s, "renamed-") {
			t.Errorf("planned %s", s)
		}
	}
}

//go:build dist

package installed

import (
	"fmt"
	"strings"
	"testing"
)

var chartExactlyOnce = chartAuth + "exactlyOnce: true\n"

func TestChartRendersExactlyOnce(t *testing.T) {
	tools := buildChartTools(t)
	all := tools.render(t, chartExactlyOnce+"primaryName: shop\nsentinel: {recoverWithinMilliseconds: 800}")
	wantTexts(t, fmt.Sprint(all.find(t, "ConfigMap", "db-valkey").Data),
		"\nmin-sync-replicas 1\n", "\nsentinel recover-within-milliseconds shop 800\n")
	for values, cause := range map[string]string{
		"front: {replicas: 0}":                              "front.replicas",
		`server: {config: "hz 20\r\n AppendOnly 'no'\r\n"}`: "AppendOnly",
		"server: {config: min-sync-replicas 0}":             "min-sync-replicas 0",
		"sentinel: {recoverWithinMilliseconds: 499}":        "recoverWithinMilliseconds",

		"sentinel: {config: sentinel recover-within-milliseconds mymaster 0}": "mymaster 0",
	} {
		if out, err := tools.template(chartExactlyOnce + values); err == nil || !strings.Contains(out, cause) {
			t.Errorf("%s should be refused for %s: %v\n%s", values, cause, err, tail(out))
		}
	}
}

// A killed container takes its address along here, so the others see silence and no evidence of a crash.
func TestChartUnderFaults(t *testing.T) {
	needTrialTools(t)
	r := installChart(t, buildChartTools(t).render(t, chartExactlyOnce))
	r.deployment().run(trial{faults: *faultCount, recoveryTime: shippedRecoveryTime, crashPause: shippedRecoveryTime})
	r.writer.check("the faults")
}

// TestChartSwitchesExactlyOnce switches on twice: with the primary's pod as the last to be replaced, and as an earlier
// one.
func TestChartSwitchesExactlyOnce(t *testing.T) {
	needLibraries(t)
	tools := buildChartTools(t)
	r := installChart(t, tools.render(t, chartAuth))
	apps := startApplications(t, r.podsOf("front")[0].endpoint("primary"), r.password, 0)
	for _, on := range []bool{true, false, true} {
		value := fmt.Sprint("exactlyOnce: ", on)
		r.update(tools.render(t, chartAuth+value), func(*pod) {})
		r.settle(value)
		r.deployment().wantExactlyOnce(on)
		t.Log("the longest pause is", apps.Check(t, value).Pause)
	}
}

func TestChartBringsExactlyOnceToTheLastRelease(t *testing.T) {
	const image, cause = "valkey-test-0.6.0", "newer than release 0.6.0"
	const oldImage = "image: {repository: " + image + "}"
	needDocker(t)
	buildRelease(t, "bc332864", image)
	tools := buildChartTools(t)
	tooOld := newRelease(t, tools.render(t, chartExactlyOnce+oldImage))
	if log, ok := tooOld.checkUpgrade(tooOld.manifests); ok || !strings.Contains(log, cause) {
		t.Errorf("the upgrade check should refuse the image:\n%s", log)
	}
	if log, ok := tooOld.complete(tooOld.podsOf("sentinel")[0]); ok || !strings.Contains(log, cause) {
		t.Errorf("a sentinel should refuse the image:\n%s", log)
	}

	r, after := installChart(t, tools.render(t, chartAuth+oldImage)), tools.render(t, chartExactlyOnce)
	r.store(after)
	r.replace(r.podsOf("sentinel")[0]) // It sees the new settings in the old image.
	r.update(after, func(*pod) {})
	r.settle("the upgrade")
	r.deployment().wantExactlyOnce(true)
}

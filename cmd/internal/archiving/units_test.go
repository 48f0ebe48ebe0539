package archiving

import (
	"testing"
	"time"
)

func TestDurations(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"6m": 6 * time.Minute, "1h30m": 90 * time.Minute, "7d": 7 * day, "7D": 7 * day, "1d12h": 36 * time.Hour,
		"1.5d": 36 * time.Hour, "2 weeks": 14 * day, "1 day 2 hours": 26 * time.Hour, "6mo": 186 * day, "65535d": 65535 * day,
		"6M": 0, "7": 0, "1d 5ms": 0, "500ms": 0, "-1d": 0, "999y": 0, "d": 0, "7 dayz": 0,
	} {
		if got, err := parseDuration(text); got != want || (err != nil) != (want == 0) {
			t.Errorf("%q is %v, not %v: %v", text, got, want, err)
		}
	}
}

func TestSizes(t *testing.T) {
	for text, want := range map[string]int64{
		"4gb": 4 << 30, "4g": 4e9, "4GiB": 4 << 30, "4Gi": 4 << 30, "1.5 GB": 3 << 29, "1tb": 1 << 40, "2097152": 2 << 20,
		"1kb": 0, "4": 0, "4 giraffes": 0, "4gb!": 0, "-4gb": 0, "99999999999tb": 0,
	} {
		if got, err := parseSize(text); got != want || (err != nil) != (want == 0) {
			t.Errorf("%q is %d, not %d: %v", text, got, want, err)
		}
	}
}

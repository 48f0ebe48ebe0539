package aof_test

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"valkey/server/aof"
)

func TestParseTime(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 12, 27, 15, 0, 0, 0, berlin)
	want := time.Date(2026, 12, 27, 13, 30, 0, 0, time.UTC)
	for _, text := range []string{
		"2026-12-27 14:30:00", " 2026-12-27  14:30 ", "2026-12-27T14:30:00", "2026-12-27T13:30:00Z", "14:30", "14:30:00",
		"2026-12-27T13:30:00.999Z", "2026-12-27T14:30:00+01:00", "2026-12-27 08:30:00 -0500", "2026-12-27 19:00+05:30",
		"2026-12-27 14:30:00+01", "13:30 utc", "15:30 UTC+2", "14:30 CET", "8:30 America/New_York", "30m ago",
		"27 Dec 2026 14:30:00.123", "2026-12-27 14:30:00 +0100 CET", "30 minutes ago", "1800 seconds ago", "1798378200",
		"@1798378200", "1798378200123", aof.FormatTime(want.Unix()), "2:30 pm", "Sun Dec 27 13:30:00 UTC 2026",
		"Sun Dec 27 02:30:00 PM CET 2026", "Sun 27 Dec 2026 01:30:00 PM UTC", "Sun, 27 Dec 2026 14:30:00 +0100",
		"Sun Dec 27 16:30:00 +03 2026", "Dec 27 14:30:00", "Dec 27 14:30:00.123456", "Sun 2026-12-27 14:30:00 CET",
		"20261227T133000Z", "my-master-20261227T133000Z-0a1b2c3d", "Dec 27 12:30 AM -1300",
	} {
		if got, err := aof.ParseTime(text, now); err != nil || got.Unix() != want.Unix() {
			t.Errorf("%q is %v (%v)", text, got.UTC(), err)
		}
	}
	for text, why := range map[string]string{
		"": "cannot read", "yesterday": "cannot read", "20261227": "cannot read", "12/27/2026 14:30": "cannot read",
		"2026-02-30 14:30": "cannot read", "25:00": "cannot read", "20261227143000": "cannot read",
		"14:30 IST": "ambiguous zone", "14:30 pm": "ambiguous zone", "14:30 Europe/Nowhere": "ambiguous zone",
		"2026-10-25 02:30": "clocks change", "2026-03-29 02:30": "clocks change",
	} {
		if got, err := aof.ParseTime(text, now); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%q is %v (%v)", text, got, err)
		}
	}
}

func TestJournalTimeIsOfThePastYear(t *testing.T) {
	got, err := aof.ParseTime("Dec 31 23:59:00", time.Date(2027, 1, 1, 0, 5, 0, 0, time.UTC))
	if err != nil || got.Year() != 2026 {
		t.Errorf("it is %v (%v)", got, err)
	}
}

func FuzzParseTime(f *testing.F) {
	for _, text := range []string{"2026-12-27T14:30:00+01:00", "3 h ago", "14:30 UTC-3", "@1798378200"} {
		f.Add(text)
	}
	f.Fuzz(func(_ *testing.T, text string) { _, _ = aof.ParseTime(text, time.Unix(1_800_000_000, 0)) })
}

package aof

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	// agoPattern matches "10 minutes ago" and "2h ago".
	agoPattern = regexp.MustCompile(`^(\d{1,6}) ?(s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?) ago$`)
	// zonePattern splits a text into everything up to the time of day, and the time zone after it.
	zonePattern = regexp.MustCompile(`^(.*?\d:\d\d(?::\d\d(?:[.,]\d+)?)?) ?([A-Za-z+-].*)$`)
	// offsetPattern matches "+01:00", "-0800", "UTC+1" and Go's "+0100 CET".
	offsetPattern = regexp.MustCompile(`^(?:UTC|GMT)?([+-])(\d\d?)(?::?([0-5]\d))?(?: [A-Z]+)?$`)

	// compactPattern matches "20270103T113850Z", also within the name of an archive's chain.
	compactPattern = regexp.MustCompile(`^(?:[\w-]+-)?(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(Z)(?:-[0-9a-f]{8})?$`)
	weekdayPattern = regexp.MustCompile(`^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun),? `)
	// monthFirstPattern matches "Jan 4 21:12:32 UTC 2027", in which the zone and the year may be missing.
	monthFirstPattern = regexp.MustCompile(`^([A-Z][a-z]{2}) (\d\d?) (\d\d?:[\d:.]+)(.*?)(?: (\d{4}))?$`)
	// twelveHoursPattern matches a text with a time such as "09:12:32 PM".
	twelveHoursPattern = regexp.MustCompile(`^(.* |)(0?[1-9]|1[0-2])(:[\d:.]+) ?([AaPp])[Mm]( .*|)$`)
)

// layouts are the accepted formats: ISO 8601, that of the server's log, and a time of day. Seconds may have a fraction.
var layouts = []string{
	"2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02T15:04:05", "2006-01-02T15:04", "2006-01-02",
	"2 Jan 2006 15:04:05", "2 Jan 2006 15:04", "15:04:05", "15:04",
}

// A Unix time has at least secondsDigitsMin digits in seconds from 1973 on, and millisecondsDigits digits in
// milliseconds from 2001 on.
const secondsDigitsMin, millisecondsDigits = 9, 13

// FormatTime formats a Unix time for people, in the local time zone.
func FormatTime(unix int64) string { return time.Unix(unix, 0).Format("2006-01-02 15:04:05 -0700") }

// ParseTime parses a time as people write it. Without a time zone, now's zone applies.
func ParseTime(text string, now time.Time) (time.Time, error) {
	text = strings.Join(strings.Fields(text), " ")
	digits := strings.TrimPrefix(text, "@")
	if n, err := strconv.ParseUint(digits, 10, 63); err == nil && len(digits) == millisecondsDigits {
		return time.UnixMilli(int64(n)), nil
	} else if err == nil && len(digits) >= secondsDigitsMin && len(digits) < millisecondsDigits {
		return time.Unix(int64(n), 0), nil
	}
	if m := agoPattern.FindStringSubmatch(strings.ToLower(text)); m != nil {
		n, _ := strconv.ParseInt(m[1], 10, 64) // The pattern has matched only digits.
		return time.Unix(now.Unix()-n*map[byte]int64{'s': 1, 'm': 60, 'h': 3600, 'd': 86400}[m[2][0]], 0), nil
	}
	if strings.EqualFold(text, "now") {
		return now, nil
	}
	clock, zone := inUsualOrder(text, now), now.Location()
	if m := zonePattern.FindStringSubmatch(clock); m != nil {
		var err error
		if zone, err = parseZone(m[2], now); err != nil {
			return now, err
		}
		clock = m[1]
	}
	for _, layout := range layouts {
		if wall, err := time.Parse(layout, clock); err == nil {
			return inZone(wall, now.In(zone))
		}
	}
	return now, fmt.Errorf("cannot read the time %q: write it like '2026-12-27 14:30:00', '2026-12-27T14:30:00+01:00', "+
		"'14:30 Europe/Berlin', '10 minutes ago' or in Unix seconds", text)
}

// inUsualOrder rewrites the times of date, of journalctl and of an archive's names, so that a layout and a zone match.
func inUsualOrder(text string, now time.Time) string {
	if m := compactPattern.FindStringSubmatch(text); m != nil {
		return fmt.Sprintf("%s-%s-%s %s:%s:%s %s", m[1], m[2], m[3], m[4], m[5], m[6], m[7])
	}
	text = weekdayPattern.ReplaceAllString(text, "")
	if m := monthFirstPattern.FindStringSubmatch(text); m != nil {
		year := m[5]
		if year == "" { // A journal's line is of the last twelve months.
			year = strconv.Itoa(now.Year())
			if day, err := time.Parse("Jan 2 2006", m[1]+" "+m[2]+" "+year); err != nil || day.After(now.AddDate(0, 0, 1)) {
				year = strconv.Itoa(now.Year() - 1)
			}
		}
		text = m[2] + " " + m[1] + " " + year + " " + m[3] + m[4]
	}
	if m := twelveHoursPattern.FindStringSubmatch(text); m != nil {
		hour, _ := strconv.Atoi(m[2]) // The pattern has matched only digits.
		hour %= 12
		if strings.EqualFold(m[4], "p") {
			hour += 12
		}
		text = fmt.Sprintf("%s%02d%s%s", m[1], hour, m[3], m[5])
	}
	return text
}

// parseZone parses a time zone. It refuses abbreviations other than UTC's and the machine's, as most stand for several
// zones.
func parseZone(name string, now time.Time) (*time.Location, error) {
	if m := offsetPattern.FindStringSubmatch(name); m != nil {
		hours, _ := strconv.Atoi(m[2])
		minutes, _ := strconv.Atoi(m[3]) // Missing minutes parse as 0.
		seconds := hours*3600 + minutes*60
		if m[1] == "-" {
			seconds = -seconds
		}
		return time.FixedZone(name, seconds), nil
	}
	switch local, offset := now.Zone(); strings.ToUpper(name) {
	case "Z", "UTC", "GMT":
		return time.UTC, nil
	case local:
		return time.FixedZone(local, offset), nil
	}
	if zone, err := time.LoadLocation(name); err == nil && strings.Contains(name, "/") {
		return zone, nil
	}
	return nil, fmt.Errorf("unknown or ambiguous zone %q: write UTC, an offset like +01:00, or a name like Europe/Berlin",
		name)
}

// inZone returns the moment at which clocks in now's time zone show wall, today if wall has no date. It fails if a
// change of the clocks skips or repeats that time.
func inZone(wall, now time.Time) (time.Time, error) {
	day := wall
	if wall.Year() == 0 {
		day = now
	}
	t := time.Date(day.Year(), day.Month(), day.Day(), wall.Hour(), wall.Minute(), wall.Second(), 0, now.Location())
	shows := func(t time.Time) bool { return t.Format(time.TimeOnly) == wall.Format(time.TimeOnly) }
	if !shows(t) || shows(t.Add(time.Hour)) || shows(t.Add(-time.Hour)) {
		return t, fmt.Errorf("the clocks change at %s, so it is no single moment: add an offset like +01:00",
			wall.Format(time.TimeOnly))
	}
	return t, nil
}

package archiving

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"valkey/configs"
)

// quantity matches a number with its unit.
var quantity = regexp.MustCompile(`^(\d+(?:\.\d+)?) ?([a-z]+) ?`)

// parseDuration reads what Go does, and also forms such as 7d, 1d12h and "2 weeks".
func parseDuration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil {
		d = sumOfUnits(strings.TrimSpace(text))
	}
	if d < time.Second {
		return 0, fmt.Errorf("%q is no duration such as 30m, 12h, 7d, 4w or 6mo", text)
	}
	return d, nil
}

// sumOfUnits returns 0 if the text is no duration.
func sumOfUnits(text string) time.Duration {
	units := map[string]time.Duration{
		"s": time.Second, "sec": time.Second, "second": time.Second, "m": time.Minute, "min": time.Minute,
		"minute": time.Minute, "h": time.Hour, "hour": time.Hour, "d": day, "day": day, "w": 7 * day, "week": 7 * day,
		"mo": 31 * day, "month": 31 * day, "y": 366 * day, "year": 366 * day,
	}
	if strings.HasSuffix(text, "M") { // Minutes to some, and months to others.
		return 0
	}
	var sum float64
	for text = strings.ToLower(text); text != ""; {
		m := quantity.FindStringSubmatch(text)
		if m == nil {
			return 0
		}
		unit := units[m[2]]
		if len(m[2]) > len("ms") {
			unit = units[strings.TrimSuffix(m[2], "s")]
		}
		n, _ := strconv.ParseFloat(m[1], 64) // The pattern has matched a number.
		sum += n * float64(unit)
		if unit == 0 || sum >= math.MaxInt64 {
			return 0
		}
		text = text[len(m[0]):]
	}
	return time.Duration(sum)
}

// parseSize reads the sizes of a config file, and also forms such as 4GiB, 4Gi and "1.5 GB".
func parseSize(text string) (int64, error) {
	bytes, ok := configs.ParseMemory(text)
	size := float64(bytes)
	if m := quantity.FindStringSubmatch(strings.ToLower(text)); !ok && m != nil && len(m[0]) == len(text) {
		n, _ := strconv.ParseFloat(m[1], 64) // The pattern has matched a number.
		power := strings.Index("kmgt", m[2][:1]) + 1
		if rest := m[2][1:]; power > 0 && (rest == "" || rest == "b" || rest == "i" || rest == "ib") {
			size = math.Ldexp(n, 10*power)
		}
	}
	if size < 1<<20 || size >= math.MaxInt64 {
		return 0, fmt.Errorf("%q is no size of at least 1mb, such as 500mb or 4gb", text)
	}
	return int64(size), nil
}

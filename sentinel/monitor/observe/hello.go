package observe

import (
	"errors"
	"strconv"
	"strings"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

// HelloChannel is where sentinels show themselves.
const HelloChannel = "__sentinel__:hello"

// Hello is what a sentinel publishes about itself and one primary. Any client that may publish can forge one, so a
// hello shows only that there may be a sentinel. What it says about the primary makes the monitor ask, and no more.
type Hello struct {
	ID          string
	Addr        ledger.Addr
	Name        string // of the primary
	Primary     ledger.Addr
	ConfigEpoch ledger.Epoch
}

// parseHello reads stock Sentinel's eight fields.
func parseHello(payload string) (h Hello, ok bool) {
	if len(payload) > helloBytesMax || strings.Count(payload, ",") != 7 {
		return h, false
	}
	fields := strings.Split(payload, ",")
	port, err := strconv.ParseUint(fields[1], 10, 16)
	_, err2 := strconv.ParseUint(fields[3], 10, 62) // 62 bits: below EpochMax
	primaryPort, err3 := strconv.ParseUint(fields[6], 10, 16)
	configEpoch, err4 := strconv.ParseUint(fields[7], 10, 62)
	h = Hello{
		ID: fields[2], Addr: ledger.Addr{Host: fields[0], Port: int(port)}, Name: fields[4],
		Primary: ledger.Addr{Host: fields[5], Port: int(primaryPort)}, ConfigEpoch: ledger.Epoch(configEpoch),
	}
	addressed := hosts.IsHost(fields[0], true) && hosts.IsHost(fields[5], true) && primaryPort != 0
	return h, addressed && errors.Join(err, err2, err3, err4) == nil
}

package info

import (
	"valkey/frontend/session/report"
	"valkey/server/engine"
)

// Scrape is the text of INFO EVERYTHING for metrics. It leaves out the few fields that take a look at every client, so
// that its time does not grow with their number.
func Scrape(e *engine.Parts) []byte {
	w := newWriter()
	w.reading = reading{Parts: e, common: report.Glance(&e.Front), formerNames: true}
	return w.write([][]byte{[]byte("everything")})
}

package info

import (
	"valkey/frontend/session/report"
	"valkey/server/engine"
)

// Scrape returns the text of INFO EVERYTHING for the metrics endpoint. It omits the few fields that require a pass over
// all clients, so its cost does not grow with their number.
func Scrape(e *engine.Parts) []byte {
	w := newWriter()
	w.reading = reading{Parts: e, common: report.Summary(&e.Front), formerNames: true}
	return w.write([][]byte{[]byte("everything")})
}

package info

import (
	"valkey/frontend/session/report"
	"valkey/server/engine"
)

// Scrape is the text of INFO EVERYTHING for metrics. It leaves out the few fields that take a look at every client, so
// that its time does not grow with their number.
func Scrape(e *engine.Engine) []byte {
	all := append(sections(complete(e, report.Glance(&e.Front))), moduleSections(e)...)
	return report.Write(all, [][]byte{[]byte("everything")})
}

// Package page is what a sentinel serves over HTTP: checks, the topology and histories as JSON, metrics, and the live
// page in static, which is built from that JSON in the browser.
//
// Everything comes from the views that the SENTINEL commands answer with. They are copied under the sentinel's lock,
// in short holds, and put into shape outside it. Users' text passes web.Printable on its way out.
//
// Start reading at Mount.
package page

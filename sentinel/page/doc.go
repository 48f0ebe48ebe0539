// Package page serves a sentinel's HTTP endpoints: health checks, the topology and histories as JSON, metrics, and the
// live page in the directory static, which the browser builds from that JSON.
//
// Everything comes from the same data that the SENTINEL commands reply with. It is copied under the sentinel's lock, in
// short holds, and formatted outside the lock. User-supplied text is passed through web.Printable.
//
// Start reading at Mount. The page's first sentence is a pure function of that data, in verdict.go.
package page

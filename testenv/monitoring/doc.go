// Package monitoring tests HTTP in real processes, with the programs that use it: HAProxy, promtool and Chromium. A
// test whose program is missing skips, and says so. The tests need the tag e2e; -screenshots names a folder for
// pictures of the page.
package monitoring

// Package absence decides which absent sessions give way, and when (docs/reference/front-port-contract.md). A session
// is absent while the server does not hear from its front port, which may be dead or only behind a short outage.
//
// The server cannot tell which, so it first leaves absent sessions out of what it limits: they keep no client out, and
// cause no eviction and no OOM. It closes them only to keep what they hold on top of those limits bounded.
//
// The package is pure, so that a simulator can run the server's rule.
package absence

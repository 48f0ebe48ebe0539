package syncset

import "errors"

var (
	errNumber   = errors.New("a number is not round.group.count")
	errPosition = errors.New("a position is not set@offset")
	errMember   = errors.New("a member is not address,run,data,since")
	errMembers  = errors.New("the set has too many members")
	errTwice    = errors.New("the set names a run id twice")
	errOrder    = errors.New("the order must be ask, named, claim:<number>, lead:<set> or renew:<run>")
	errClaim    = errors.New("a claim needs a round, and a count of 0")
	errLead     = errors.New("a set to lead needs a primary, and a count above 0")
	errLease    = errors.New("a lease is not between 1 and 1000 milliseconds")
	errReport   = errors.New("the report lacks a field or has an invalid one")
)

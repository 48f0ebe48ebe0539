package adapter

// The errors of an old server, as they are on the wire.
const (
	// unblocked begins the answer to a blocked command of a server that steps down.
	unblocked = "-UNBLOCKED force unblock"
	// redirected replaces it, and readOnly, for a client that has asked for redirections.
	redirected = "-REDIRECT "
	readOnly   = "READONLY You can't write"
	// unlinked answers a read until the server follows its successor, if it serves no stale data.
	unlinked = "-MASTERDOWN Link with"
	// needsNoPassword begins the answer to an AUTH without a user, if the default user has no password.
	needsNoPassword = "-ERR AUTH <password> called without any password"
	// execAborted answers EXEC after the server has refused a command of the transaction.
	execAborted = "-EXECABORT Transaction discarded because of previous errors.\r\n"
)

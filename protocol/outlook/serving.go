package outlook

// A front port asks its primary with "QUIT SERVING" whether a new client would be served. That needs no login. A server
// that would not serve answers with UnavailableWord and a cause, as a status. Any other answers OK, as do Valkey, Redis
// and releases up to 0.8.0 in all cases.
const (
	ServingWord     = "SERVING"
	UnavailableWord = "UNAVAILABLE"
	// LoadingCause is the one cause that another front port would meet too.
	LoadingCause = "it is loading its data"
)

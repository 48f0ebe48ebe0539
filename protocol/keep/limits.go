package keep

// CarriedMax limits the size in bytes of a session's state. It also limits the requests, and the replies, that a
// session carries to another server.
const CarriedMax = 64 << 20

// NamesPerRequestMax is how many subscriptions one request rebuilds. Between two requests the server serves other
// clients, and drops the confirmations, which would otherwise add up to a subscriber's output limit.
const NamesPerRequestMax = 1024

// obstacleBytesMax limits the body of a KindObstacle frame.
const obstacleBytesMax = 1 << 10

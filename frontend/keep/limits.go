package keep

// CarriedMax limits the size in bytes of a session's state. It also limits the requests, and the replies, that a
// session carries to another server.
const CarriedMax = 64 << 20

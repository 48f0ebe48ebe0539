package keep

// CarriedMax is how many bytes a session's state may have, and so may the requests and the replies that it
// takes to another server.
const CarriedMax = 64 << 20

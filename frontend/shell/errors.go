package shell

// protectedText is the error for a remote client in protected mode. Its first words are the ones that clients
// recognize.
const protectedText = "-DENIED Running in protected mode: the default user has no password, so only local clients " +
	"are accepted. To accept others, set a password (CONFIG SET requirepass, or requirepass in the configuration " +
	"file). On a trusted network you can instead turn protected mode off (CONFIG SET protected-mode no).\r\n"

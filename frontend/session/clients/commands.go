package clients

import "valkey/frontend/session"

// Commands lists the package's commands, for a server's table.
var Commands = []session.Command{Auth, Client, Command, Echo, Hello, Ping, Quit}

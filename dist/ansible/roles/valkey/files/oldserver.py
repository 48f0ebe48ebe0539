"""Checks the server from which a new fleet takes its data, and changes nothing there."""

from addresses import endpoint
from fleet import Fleet, Refused
from system import Failure


class OldServer:
    def __init__(self, fleet, host, port):
        self.title = f"the old server at {endpoint(host, port)} (valkey_move_from)"
        self.password = fleet.passwords["server"]
        self.link = Fleet(fleet.name, [host], [], host, {"server": port}, {"server": ""}, fleet.tls, fleet.wait_seconds)

    def log_in(self):
        """Tells whether the server has a password."""
        try:
            self.link.ask("server", "PING")
            return False
        except Refused as error:
            if "NOAUTH" not in str(error):
                raise Failure(f"{self.title} does not serve this machine. Check its bind and protected-mode, and the "
                              f"firewall. It must use TLS exactly if valkey_tls is set.\n{error}") from None
        self.link.passwords["server"] = self.password
        try:
            self.link.ask("server", "PING")
        except Refused as error:
            raise Failure(f"{self.title} must accept valkey_password for its user default. Give the fleet that server's "
                          f"password, and change it after the move.\n{error}") from None
        return True

    def reply(self, *words):
        """Returns None for a command that the server lacks or forbids, which proves nothing."""
        try:
            return self.link.ask("server", *words)
        except Refused:
            return None

    def info(self, *sections):
        return {key: value for key, value in self.link.own_info(*sections).items() if key != "error"}

    def directive(self, name):
        """Returns None if the server does not tell."""
        reply = self.reply("CONFIG", "GET", name)
        return reply[1] if reply else None

    def check(self):
        """Fails if the fleet could not follow it, and tells whether it has a password."""
        has_password = self.log_in()
        role = self.reply("ROLE") or ["master"]
        if role[0] == "slave":
            raise Failure(f"{self.title} is a replica: name its primary, {endpoint(role[1], role[2])}")
        if role[0] == "sentinel":
            raise Failure(f"{self.title} is a sentinel: name the primary that it watches")
        if self.reply("CLUSTER", "MYID") is not None:
            raise Failure(f"{self.title} is a node of a cluster, which a fleet cannot follow")
        if self.reply("COMMAND", "INFO", "psync") == [None]:
            raise Failure(f"{self.title} has no PSYNC, so the fleet cannot follow it. Leave the variable out, and restore "
                          "a dump that you make with valkey-cli --rdb FILE --by-scan")
        return has_password

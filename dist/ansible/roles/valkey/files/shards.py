"""Makes the fleets of the group the shards of a strict cluster. The tasks of valkey-cli do the work and the checks."""

import contextlib

from addresses import endpoint
from fleet import CLI, Refused
from system import Failure, run

CONFIRM = "answer it with -e valkey_shards_confirm=true."


class Shards:
    """fleet is this machine's shard. names are those of all shards, and the first one's machines have the sentinels."""

    def __init__(self, fleet, names, confirmed):
        self.fleet = fleet
        self.names = names
        self.confirmed = confirmed

    def is_first(self):
        return self.fleet.name == self.names[0]

    @staticmethod
    def check_release():
        """An older replica would not start again with cluster-enabled."""
        if "shard adopt" not in run(CLI, "--help"):
            raise Failure("valkey_cluster and valkey_shards need packages that have strict clusters")

    def is_watched_at(self, address):
        try:
            return bool(self.fleet.ask("sentinel", "SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.fleet.name, address=address))
        except Refused:
            return False

    def is_watched(self):
        return any(map(self.is_watched_at, self.fleet.sentinels))

    def changes(self, *words):
        """Runs a task on the cluster of the first shard, so that no other shard can begin a second cluster."""
        try:
            return self.fleet.changes(*words, *["--yes"] * self.confirmed, name=self.names[0])
        except Failure as failure:
            raise Failure(f"{failure}If the task has a question, {CONFIRM}") from None

    def join(self):
        """Makes this fleet a shard, and has new sentinels watch it."""
        name = self.fleet.name
        forgot = all(map(self.is_watched_at, self.fleet.sentinels)) and self.fleet.wait_healthy()
        if self.is_first() and (len(self.names) == 1 or "keys=" in self.fleet.info("keyspace")):
            return self.adopt() or forgot
        return self.changes("shard", "add", name, *self.fleet.endpoints("server").split(",")) or forgot

    def adopt(self):
        """Stops once for a fleet in use. Its servers have only just begun to count the commands that would fail."""
        in_use = "keys=" in self.fleet.info("keyspace") and "shard_state:fleet" in self.fleet.info("cluster")
        if in_use and not self.confirmed:
            findings = self.fleet.task("shard", "adopt", self.fleet.name, "--dry-run")
            raise Failure(f"{findings}Let the applications run for a while, and repeat this run to see what would "
                          f"fail. Shall the fleet then become a cluster? If so, {CONFIRM}")
        return self.changes("shard", "adopt", self.fleet.name)

    def plain_front_ports(self):
        """Returns the addresses of those without --cluster. A sentinel knows only the front ports that reach it."""
        found = set()
        for address in self.fleet.sentinels:
            with contextlib.suppress(Refused):  # Older sentinels lack the command, or its field.
                for words in self.fleet.ask("sentinel", "SENTINEL", "FRONT-PORTS", self.names[0], address=address):
                    row = dict(zip(words[::2], words[1::2]))
                    if row.get("cluster") == "no" and row["former"] != "yes":
                        found.add(endpoint(row["ip"], row["port"]))
        return sorted(found)

    def refuse_plain_front_ports(self):
        """Their clients would get MOVED for every slot that leaves the first shard."""
        plain = self.plain_front_ports()
        if plain:
            raise Failure(f"no slot has moved, because the front ports at {', '.join(plain)} lack --cluster. Run the "
                          "playbook for their machines in the group valkey_applications, or add the option by hand")

    def rebalance(self):
        return self.changes("rebalance")

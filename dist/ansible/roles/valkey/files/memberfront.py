"""The settings of the front port on one of the fleet's machines."""

import conffile
from frontcluster import FrontCluster
from frontfile import FrontFile, parse_options
from frontport import FrontPort, wait_options
from frontrange import refuse_collisions

PROGRAM = "/usr/bin/valkey-sentinel"
BUS_OFFSET = 10000


class MemberFront:
    """wanted has the role's variables, and announced is the address or name under which clients know this machine."""

    def __init__(self, fleet, wanted, announced):
        self.fleet = fleet
        self.wanted = wanted
        self.announced = announced

    def plain_options(self):
        front = self.wanted["front"]
        return " ".join(["--keep-sessions", "--sentinels", self.fleet.endpoints("sentinel"), "--port", str(front["port"]),
                         "--bind", f"127.0.0.1,{self.fleet.own}", *wait_options(self.wanted["primary"]),
                         *self.fleet.tls_options(), conffile.as_text(front["options"])])

    def cluster(self):
        return FrontCluster(self.wanted["cluster"], self.wanted["shards"], parse_options(self.plain_options()), PROGRAM)

    def environment(self):
        """Returns the file that the front port's unit reads."""
        options, cluster = self.plain_options(), self.cluster()
        if cluster.is_served():
            if "cluster" not in cluster.options:
                options += " --cluster"
            # Clients check the certificate against the host that they are sent to.
            if self.announced != self.fleet.own and "announce-host" not in cluster.options:
                options += f" --announce-host {self.announced}"
        return conffile.environment(OPTIONS=options, VALKEY_FRONT_SENTINEL_AUTH=self.fleet.passwords["sentinel"])

    def reserved_ports(self, settings):
        """Returns what each port of this machine's server and sentinel is. They may not be running yet."""
        server = self.fleet.ports["server"]
        ports = {server: "valkey_port", self.fleet.ports["sentinel"]: "valkey_sentinel_port"}
        if self.wanted["cluster"]:
            ports[int(settings["server"].get("cluster-port") or 0) or server + BUS_OFFSET] = "the port of the cluster's bus"
        for service, directives in settings.items():
            if directives.get("http-port", "").isdecimal():
                ports[int(directives["http-port"])] = f"the {service}'s http-port"
        return ports

    def check(self, settings, outdated):
        """Returns warnings. settings has the directives of each service."""
        warnings = self.cluster().check(judge_program=not outdated)
        options = FrontFile(self.environment()).options()
        refuse_collisions(FrontPort(self.fleet.name), options, self.wanted["shards"], self.reserved_ports(settings))
        return warnings

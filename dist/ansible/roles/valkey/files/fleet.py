"""Asks the servers and sentinels of a fleet, and waits for it."""

import os
import socket
import ssl
import time

TLS_FILES = ["/etc/valkey/tls/" + name for name in ("ca.crt", "node.crt", "node.key")]


class Failure(Exception):
    """Ends the run with its message."""


class NotYet(Failure):
    """May pass by itself."""


class Refused(NotYet):
    """An error reply."""


def read_reply(stream):
    line = stream.readline()
    if not line.endswith(b"\r\n"):
        raise ConnectionError("the connection was closed")
    kind, rest = line[:1], os.fsdecode(line[1:-2])
    if kind == b"-":
        raise Refused(rest)
    if kind in b"$*" and rest == "-1":
        return None
    if kind == b"$":
        return os.fsdecode(stream.read(int(rest) + 2)[:-2])
    if kind == b"*":
        return [read_reply(stream) for _ in range(int(rest))]
    return rest


def exchange(stream, *words):
    words = [os.fsencode(str(word)) for word in words]
    stream.write(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words))
    stream.flush()
    return read_reply(stream)


def fields(reply):
    return dict(zip(reply[::2], reply[1::2]))


class Fleet:
    """ports and passwords have the keys "server" and "sentinel"."""

    def __init__(self, name, addresses, ports, passwords, tls, wait_seconds):
        self.name, self.addresses, self.ports, self.passwords = name, addresses, ports, passwords
        self.tls, self.wait_seconds = tls, wait_seconds

    def cli_options(self):
        """Returns the options that lead valkey-cli to this fleet."""
        hosts = [f"[{address}]" if ":" in address else address for address in self.addresses]
        tls = ["--tls", "--cacert", TLS_FILES[0], "--cert", TLS_FILES[1], "--key", TLS_FILES[2]] if self.tls else []
        return ["--sentinel", ",".join(f"{host}:{self.ports['sentinel']}" for host in hosts),
                "--primary-name", self.name, *tls]

    def connect(self, address, port):
        plain = socket.create_connection((address, port), timeout=10)
        if not self.tls:
            return plain
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False  # as between the nodes, only the signer is verified
        context.load_verify_locations(TLS_FILES[0])
        context.load_cert_chain(*TLS_FILES[1:])
        return context.wrap_socket(plain)

    def ask(self, service, address, *words):
        try:
            with self.connect(address, self.ports[service]) as conn, conn.makefile("rwb") as stream:
                exchange(stream, "AUTH", self.passwords[service])
                return exchange(stream, *words)
        except OSError as error:
            raise NotYet(f"the {service} at {address} does not answer: {error}") from None
        except Refused as error:
            if str(error).startswith("WRONGPASS"):
                raise Failure(f"the {service} at {address} refuses the password. "
                              "A new machine needs the fleet's current passwords in the variables.") from None
            raise Refused(f"the {service} at {address} says: {error}") from None

    def sentinel(self, address, command, *words):
        """Sends a command about this fleet's primary."""
        return self.ask("sentinel", address, "SENTINEL", command, self.name, *words)

    def replication(self, address):
        lines = self.ask("server", address, "INFO", "replication").splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    def is_primary(self, address):
        return self.replication(address)["role"] == "master"

    def wait(self, what, attempt):
        """Repeats attempt while it raises NotYet, and returns its result."""
        deadline = time.monotonic() + self.wait_seconds
        while True:
            try:
                return attempt()
            except NotYet as reason:
                if time.monotonic() > deadline:
                    raise Failure(f"waited {self.wait_seconds} s (valkey_wait_seconds) for {what}: {reason}") from None
            time.sleep(1)

    def living_primary(self):
        """Returns the address that the best informed sentinel names, if that server is a primary."""
        views, silences = [], []
        for address in self.addresses:
            try:
                views.append(fields(self.sentinel(address, "MASTER")))
            except NotYet as reason:
                silences.append(str(reason))
        if not views:
            raise NotYet("; ".join(silences) + ". A new fleet is made only if no machine has settings or data.")
        primary = max(views, key=lambda view: int(view["config-epoch"]))["ip"]
        if not self.is_primary(primary):
            raise NotYet(f"the sentinels name {primary}, which is a replica")
        return primary

    def healthy_primary(self):
        """Returns the primary's address if any one machine could stop now."""
        primary = self.living_primary()
        replicas = [address for address in self.addresses if address != primary]
        for address in replicas:
            info = self.replication(address)
            if info.get("master_host") != primary or info["master_link_status"] != "up":
                raise NotYet(f"the server at {address} is not linked to the primary {primary}")
        for address in self.addresses:
            self.check_view(address, primary, replicas)
        return primary

    def check_view(self, address, primary, replicas):
        view = fields(self.sentinel(address, "MASTER"))
        if view["ip"] != primary or view["flags"] != "master":
            raise NotYet(f"the sentinel at {address} has the primary at {view['ip']}, with the flags {view['flags']}")
        if view.get("sync-lease", "held") != "held":
            raise NotYet(f"the primary {primary} has no lease")
        verdict = self.sentinel(address, "CKQUORUM")
        if "Replace no Sentinel yet" in verdict or "sync-no-spare" in verdict:
            raise NotYet(f"the sentinel at {address} says: {verdict}")
        for command, wanted in ("REPLICAS", replicas), ("SENTINELS", set(self.addresses) - {address}):
            seen = {record["ip"] for record in map(fields, self.sentinel(address, command))
                    if record["flags"] in ("slave", "sentinel") and record.get("master-link-status", "ok") == "ok"}
            missing = sorted(set(wanted) - seen)
            if missing:
                raise NotYet(f"the sentinel at {address} misses these {command.lower()}: {', '.join(missing)}")

    def wait_healthy(self):
        return self.wait("a healthy fleet", self.healthy_primary)

    def hand_over(self, address):
        """Returns once the fleet is healthy under another primary, and tells whether that took a failover."""
        asked = False

        def attempt():
            nonlocal asked
            if self.healthy_primary() == address:
                asked = True
                self.sentinel(address, "FAILOVER", "COORDINATED")
                raise NotYet("the failover was begun, but this server is still the primary; see SENTINEL HISTORY")

        self.wait("another primary", attempt)
        return asked

    def forget_strangers(self, address):
        """Makes a sentinel forget what is both down and out of the inventory, and tells whether there was any."""
        def dead(command):
            return [record for record in map(fields, self.sentinel(address, command))
                    if record["ip"] not in self.addresses and "s_down" in record["flags"]]

        sentinels = dead("SENTINELS")
        if not sentinels and not dead("REPLICAS"):
            return False
        members = {fields(member)["id"] for member in self.ask("sentinel", address, "SENTINEL", "QUORUM", "MEMBERS")}
        for member in members & {record["runid"] for record in sentinels}:
            self.ask("sentinel", address, "SENTINEL", "QUORUM", "REMOVE", member)
        self.sentinel(address, "RESET")
        return True

"""Reaches the fleet through valkey-cli, whose tasks make all decisions on health and failover."""

import json
import os
import re
import shutil
import subprocess
import tempfile

from addresses import endpoint
from certificates import CA, CERT, KEY
from conffile import quote
from system import Failure, run

# The installed valkey-cli may lack the role's tasks, before an upgrade or after a downgrade. So the role keeps a copy.
CLI = "/usr/local/lib/valkey-ansible/valkey-cli"
ANSWER_SECONDS = 30


class Refused(Failure):
    """A command has got an error, or no answer."""


def keep_cli(package):
    """Renews the copy from a package, if one is given and new enough, or else from the installed program."""
    os.makedirs(os.path.dirname(CLI), exist_ok=True)
    with tempfile.TemporaryDirectory(dir=os.path.dirname(CLI)) as folder:
        if package:
            run("dpkg-deb", "--extract", package, folder)
        for program in folder + "/usr/bin/valkey-cli", "/usr/bin/valkey-cli":
            if os.path.exists(program) and "wait-healthy" in run(program, "--help"):
                os.replace(shutil.copy(program, folder), CLI)
                return
    if not os.path.exists(CLI):
        raise Failure("the packages are of release 0.4.0 or older: run make packages, or use the role of that release")


class Fleet:
    """servers and sentinels are addresses of machines, and own is this one's. ports and passwords are by service."""

    def __init__(self, name, servers, sentinels, own, ports, passwords, tls, wait_seconds):
        self.name = name
        self.servers = servers
        self.sentinels = sentinels
        self.own = own
        self.ports = ports
        self.passwords = passwords
        self.tls = tls
        self.wait_seconds = wait_seconds

    def endpoint(self, service, address):
        return endpoint(address, self.ports[service])

    def endpoints(self, service):
        addresses = self.servers if service == "server" else self.sentinels
        return ",".join(self.endpoint(service, address) for address in addresses)

    def tls_options(self):
        return ["--tls", "--cacert", CA, "--cert", CERT, "--key", KEY] if self.tls else []

    def cli_options(self, name=None):
        return ["--sentinel", self.endpoints("sentinel"), "--primary-name", name or self.name, *self.tls_options()]

    def cli_variables(self):
        return {"VALKEYCLI_AUTH": self.passwords["server"], "VALKEYCLI_SENTINEL_AUTH": self.passwords["sentinel"]}

    def send(self, service, words, tls_options=None, address=None):
        """Sends a command, by default to this machine. It goes by standard input, as a value may be a secret."""
        address = address or self.own
        command = [CLI, "-2", "--json", "-h", address, "-p", str(self.ports[service]),
                   *(tls_options or self.tls_options())]
        login = {"VALKEYCLI_AUTH": self.passwords[service]} if self.passwords[service] else {}
        try:
            return subprocess.run(command, input=" ".join(map(quote, words)) + "\n", capture_output=True, text=True,
                                  errors="replace", env=login, timeout=ANSWER_SECONDS, check=False)
        except subprocess.TimeoutExpired:
            raise Refused(f"the {service} at {address} does not answer") from None

    def ask(self, service, *words, tls_options=None, address=None):
        done = self.send(service, words, tls_options, address)
        try:
            return json.loads(done.stdout, strict=False)
        except json.JSONDecodeError:
            raise Refused(f"the {service} at {address or self.own}: {done.stdout}{done.stderr}") from None

    def own_info(self, *sections):
        """Returns the fields of this machine's server, or none if it refuses. valkey-cli prints INFO as plain text."""
        try:
            text = self.send("server", ["INFO", *sections]).stdout
            return dict(re.findall(r"^(\w+):(.*)$", text, re.MULTILINE))
        except Refused:
            return {}

    def answers(self, service, tls_options=None):
        try:
            return self.ask(service, "PING", tls_options=tls_options) == "PONG"
        except Refused:
            return False

    def is_primary(self):
        return self.ask("server", "ROLE")[0] == "master"

    def info(self, section):
        """Returns the text of the primary."""
        return run(CLI, *self.cli_options(), "INFO", section, **self.cli_variables())

    def task(self, *words, name=None, **variables):
        return run(CLI, *self.cli_options(name), *words, "--timeout", str(self.wait_seconds), **self.cli_variables(),
                   **variables)

    def changes(self, *words, name=None):
        """Runs a task, and tells whether it had anything to do. Release 0.5.0 prints no code for that."""
        result = self.task(*words, name=name)
        return "[unchanged]" not in result and not result.startswith("Nothing to do")

    def find_primary(self):
        """Returns its host and port."""
        try:
            return self.task("find-primary").split()[:2]
        except Failure as failure:
            raise Failure(f"a new machine needs a primary to follow, and the fleet's current passwords: {failure}"
                          "A new fleet is made only if no machine has settings or data.") from None

    def forget_retired(self):
        return self.changes("forget-retired", "--servers", self.endpoints("server"))

    def wait_healthy(self):
        """Tells whether the sentinels first had to forget dead machines that have left the inventory."""
        forgot = self.forget_retired()
        self.task("wait-healthy", "--servers", self.endpoints("server"))
        return forgot

    def hand_over(self):
        return self.changes("hand-over", self.endpoint("server", self.own))

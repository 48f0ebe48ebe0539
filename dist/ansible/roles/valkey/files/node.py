"""The steps of the role on one machine: node.py STEP [ARGUMENT...]. Each prints JSON, or fails with the cause.

The variables are in variables.json beside this file. A record holds those that have been applied, and only their
differences are acted on. What a failover, CONFIG SET or a rotation of passwords has changed therefore stays.
"""

import hashlib
import ipaddress
import json
import os
import shutil
import socket
import subprocess
import sys

import conffile
from fleet import TLS_FILES, Failure, Fleet, NotYet, Refused, fields

RECORD = "/etc/valkey/ansible.json"
FILES = {"server": "/etc/valkey/valkey.conf", "sentinel": "/etc/valkey/sentinel.conf"}
FOLDERS = {"server": "/var/lib/valkey", "sentinel": "/var/lib/valkey-sentinel"}
NEW_PASSWORDS = {"server": "VALKEYCLI_NEW_AUTH", "sentinel": "VALKEYCLI_NEW_SENTINEL_AUTH"}
PACKAGES = ["valkey-tools", "valkey-server", "valkey-sentinel"]
# Only a running server can change these safely: one that starts with a new appendonly is empty, and strict mode has
# an order.
LIVE_ONLY = {"appendonly", "min-sync-replicas"}
# Among the settings, but in no file: a digest of the TLS files, so that new ones cause a restart.
CERTIFICATES = "(certificates)"


def run(*command, **variables):
    done = subprocess.run(command, env={**os.environ, **variables}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"{' '.join(command)} failed:\n{done.stdout}")
    return done.stdout


def succeeds(*command):
    return subprocess.run(command, check=False).returncode == 0


def is_running(service):
    return succeeds("systemctl", "is-active", "--quiet", "valkey-" + service)


def digest(text):
    return hashlib.sha256(os.fsencode(text)).hexdigest()


def as_text(value):
    """Undoes YAML, which makes booleans of yes and no."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, list):
        return " ".join(map(as_text, value))
    return "" if value is None else str(value)


def resolve(host, name):
    try:
        address = socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)[0][4][0]
    except OSError as error:
        raise Failure(f"{name} has no address ({error}): set valkey_address for {host}") from None
    if ipaddress.ip_address(address).is_loopback:
        raise Failure(f"{name} is {address} here, which no other machine can reach: set valkey_address for {host}")
    return address


class Node:
    def __init__(self, wanted, passwords):
        self.wanted, self.passwords, self.name = wanted, passwords, str(wanted["name"])
        addresses = {host: resolve(host, name) for host, name in wanted["addresses"].items()}
        self.address = addresses[wanted["host"]]
        self.ports = {service: int(port) for service, port in wanted["ports"].items()}
        self.files = {service: conffile.File(path) for service, path in FILES.items()}
        self.new = not all(file.exists for file in self.files.values())
        self.identity = {"valkey_primary_name": self.name, "valkey_port": self.ports["server"],
                         "valkey_sentinel_port": self.ports["sentinel"]}
        self.record = {"identity": self.identity, "server": {}, "sentinel": {}, "passwords": {}}
        if os.path.exists(RECORD) and any(file.exists for file in self.files.values()):
            with open(RECORD, encoding="utf-8") as file:
                self.record = json.load(file)
        self.quorum_key = f"sentinel monitor {self.name}"
        self.settings = self.wanted_settings(quorum=len(addresses) // 2 + 1)
        current = {service: self.passwords_in_use(service)[0] for service in FILES}
        self.fleet = Fleet(self.name, list(addresses.values()), self.ports, current, wanted["tls"],
                           int(wanted["wait_seconds"]))

    def wanted_settings(self, quorum):
        shared = {"bind": f"127.0.0.1 {self.address}"}
        if self.wanted["tls"] and all(map(os.path.exists, TLS_FILES)):
            shared[CERTIFICATES] = digest(run("sha256sum", *TLS_FILES))
        server = {**shared, "replica-announce-ip": self.address, **self.wanted["server"]}
        sentinel = {**shared, "sentinel announce-ip": self.address, self.quorum_key: quorum, **self.wanted["sentinel"]}
        sentinel.update({f"sentinel {key} {self.name}": value for key, value in self.wanted["primary"].items()})
        return {"server": {key.lower(): as_text(value) for key, value in server.items()},
                "sentinel": {key: as_text(value) for key, value in sentinel.items()}}

    def pending(self, service):
        """Returns the settings whose variables have changed; the value of one that was removed is None."""
        wanted, applied = self.settings[service], self.record[service]
        return {key: wanted.get(key) for key in {**applied, **wanted} if wanted.get(key) != applied.get(key)}

    def passwords_in_use(self, service):
        """Returns those with which this machine logs in to a service. They differ during a rotation."""
        server, sentinel = self.files["server"], self.files["sentinel"]
        if service == "server":
            found = server.get("primaryauth") + sentinel.get(f"sentinel auth-pass {self.name}")
        else:
            found = sentinel.get("sentinel sentinel-pass") or sentinel.get("requirepass")
        return [password for password in found if password] or [self.passwords[service]]

    def password_changed(self, service):
        return self.record["passwords"].get(service) != digest(self.passwords[service])

    def outdated(self):
        """Tells whether the installed packages are other than the given ones."""
        query = ["dpkg-query", "--show", "--showformat", "${db:Status-Status} ${Version}\n", *PACKAGES]
        states = subprocess.run(query, capture_output=True, text=True, check=False).stdout.splitlines()
        return states != [f"installed {self.wanted['version']}"] * len(PACKAGES)

    def note(self, service, key, value):
        self.record[service].pop(key, None)
        if value is not None:
            self.record[service][key] = value

    def save_record(self):
        conffile.replace(RECORD, json.dumps(self.record, indent=1) + "\n", "root")

    def refuse_unsafe(self):
        if not shutil.which("apt-get"):
            raise Failure("the role supports only Debian and Ubuntu")
        for file in self.files.values():
            if conffile.MARK not in file.lines:
                raise Failure(f"{file.path} was not written by this role, which takes over no installation. "
                              "If neither its settings nor its data are needed, run: apt purge 'valkey-*'")
        try:
            socket.create_server((self.address, 0), family=socket.getaddrinfo(self.address, 0)[0][0]).close()
        except OSError:
            raise Failure(f"{self.address} is no address of this machine: set its valkey_address") from None
        for variable, value in self.record["identity"].items():
            if value != self.identity[variable]:
                raise Failure(f"{variable} is {value} in this fleet, and cannot be changed")
        query = ["dpkg-query", "--show", "--showformat", "${Version}", "valkey-server"]
        installed = subprocess.run(query, capture_output=True, text=True, check=False).stdout
        older = succeeds("dpkg", "--compare-versions", self.wanted["version"], "lt", installed)
        if older and not self.wanted.get("allow_downgrade"):
            raise Failure(f"{installed} is installed, and valkey_packages has the older {self.wanted['version']}. "
                          "To go back, set valkey_allow_downgrade")
        switches_tls = ("tls-port" in self.record["server"]) != self.wanted["tls"]
        if switches_tls and is_running("server") and not self.wanted["stop_all"]:
            raise Failure("servers with and without TLS cannot talk, so a change of valkey_tls stops the whole fleet. "
                          "Allow that with -e valkey_stop_all=true")

    def survey(self):
        """Changes nothing."""
        self.refuse_unsafe()
        has_data = os.path.isdir(FOLDERS["server"]) and bool(os.listdir(FOLDERS["server"]))
        stopped = [service for service in FILES if not is_running(service)]
        passwords = [service for service in FILES if self.password_changed(service)]
        stale = [service for service in FILES if set(self.passwords_in_use(service)) != {self.passwords[service]}]
        changes = ["install the packages"] * self.outdated() + [f"start the {service}" for service in stopped]
        if not self.new:
            changes += [f"{service}: change {key}" for service in FILES for key in self.pending(service)]
            changes += [f"{service}: change the password" for service in passwords if service in stale]
        return {
            "new": self.new, "stopped": bool(stopped), "outdated": self.outdated(), "changes": changes,
            "blank": not has_data and not any(file.exists for file in self.files.values()),
            "settings": [] if self.new else list(self.pending("server")), "passwords": bool(passwords) and not self.new,
            "warnings": [f"The {service}s' password has been rotated, and stays so. Put it into the variables."
                         for service in stale if service not in passwords],
        }

    def install(self, *packages):
        run("apt-get", "install", "--quiet", "--yes", "--no-install-recommends", "--no-remove", "--allow-downgrades",
            "--option", "DPkg::Lock::Timeout=300", *(f"{self.wanted['packages']}/{name}.deb" for name in packages),
            DEBIAN_FRONTEND="noninteractive")
        run("install", "-d", "-o", "valkey", "-g", "valkey", "-m", "2770", os.path.dirname(RECORD))
        return {"changed": True}

    def begin_file(self, service, primary):
        """Gives a new file the lines that the fleet keeps from then on."""
        file, port = self.files[service], str(self.ports["server"])
        file.set("dir", [FOLDERS[service]])
        file.set("requirepass", [self.passwords[service]])
        if service == "sentinel":
            file.set(self.quorum_key, [primary, port, self.settings[service][self.quorum_key]])
            file.set(f"sentinel auth-pass {self.name}", [self.passwords["server"]])
        else:
            file.set("primaryauth", [self.passwords["server"]])
            if primary != self.address:
                file.set("replicaof", [primary, port])
        self.record[service] = {}
        self.record["passwords"][service] = digest(self.passwords[service])

    def edit(self, file, key, value):
        if key == self.quorum_key:
            file.set(key, file.get(key)[:2] + [value])
        elif key == "loadmodule":
            file.set(key, *([module] for module in value.split()))
        elif value is None:
            file.set(key)
        elif key != CERTIFICATES:
            file.set(key, value.split() if key.startswith("sentinel ") else [value])

    def write(self, how):
        """Brings the files of stopped services up to date. A new machine founds the fleet, or joins it."""
        primary, edited = self.address, []
        if self.new and how != "found":
            primary = self.fleet.wait("a primary to follow", self.fleet.living_primary)
        for service, file in self.files.items():
            if file.exists and is_running(service):
                continue
            if not file.exists:
                self.begin_file(service, primary)
            pending = {key: value for key, value in self.pending(service).items()
                       if not file.exists or key not in LIVE_ONLY}
            for key, value in pending.items():
                self.edit(file, key, value)
                self.note(service, key, value)
            edited += [file] * bool(pending)
        # After an interruption, no new file may lack its record, and no record may claim an edit that was not made.
        if self.new:
            self.save_record()
        for file in edited:
            file.save()
        self.save_record()
        return {"changed": bool(edited), "install": self.outdated() and not is_running("server")}

    def rotate(self):
        """Adds changed passwords and switches to them. The old ones stay valid, as clients still use them."""
        changed, variables = list(filter(self.password_changed, FILES)), {}
        for service in changed:
            old = [password for password in self.passwords_in_use(service) if password != self.passwords[service]]
            if old:
                self.fleet.passwords[service] = old[0]
                variables[NEW_PASSWORDS[service]] = self.passwords[service]
        if variables:
            self.fleet.wait_healthy()
            run("valkey-cli", *self.fleet.cli_options(), "rotate-password", **variables,
                VALKEYCLI_AUTH=self.fleet.passwords["server"], VALKEYCLI_SENTINEL_AUTH=self.fleet.passwords["sentinel"])
        self.record["passwords"].update({service: digest(self.passwords[service]) for service in changed})
        self.save_record()
        return {"changed": bool(variables)}

    def config(self, *words):
        return self.fleet.ask("server", self.address, "CONFIG", *words)

    def set_live(self, key, value):
        """Changes a setting of the running server, and tells whether its value was another."""
        before = self.config("GET", key)
        if fields(before).get(key) != value:
            self.config("SET", key, value)
        changed = self.config("GET", key) != before
        self.config("REWRITE")
        self.note("server", key, value)
        self.save_record()
        return changed

    def relax(self):
        leaves = self.pending("server").get("min-sync-replicas") == "0" and self.fleet.is_primary(self.address)
        return {"changed": leaves and self.set_live("min-sync-replicas", "0")}

    def check_strict_replicas(self):
        verdict = self.fleet.sentinel(self.address, "CKQUORUM")
        if "sync-lease" not in fields(self.fleet.sentinel(self.address, "MASTER")) or "sync-" in verdict:
            raise NotYet(f"the sentinel says: {verdict}")

    def configure(self, role):
        """Changes what a running server can change, and names the services that need a restart for the rest."""
        primary = self.fleet.wait("this server", lambda: self.fleet.is_primary(self.address))
        if primary and role == "replica":
            return {"changed": False}
        changed, outdated, pending = False, self.outdated(), self.pending("server")
        later = ["immutable", "protected"] + ["Unknown option"] * (outdated or "loadmodule" in pending)
        for key, value in pending.items():
            if value is None or key in ("loadmodule", CERTIFICATES):
                continue
            if primary and key == "min-sync-replicas" and value != "0" and self.config("GET", key)[1] == "0":
                self.fleet.wait("the sentinels to see strict replicas", self.check_strict_replicas)
            try:
                changed |= self.set_live(key, value)
            except Refused as error:
                if not any(word in str(error) for word in later):
                    raise
        restart = [service for service in FILES if outdated or self.pending(service)]
        return {"changed": changed, "host": self.wanted["host"], "primary": primary, "restart": restart}

    def hand_over(self, *stopping):
        if "server" in stopping:
            return {"changed": self.fleet.hand_over(self.address)}
        self.fleet.wait_healthy()
        return {"changed": False}

    def settle(self):
        self.fleet.wait_healthy()
        forgot = self.fleet.forget_strangers(self.address)
        if forgot:
            self.fleet.wait_healthy()
        return {"changed": forgot}


STEPS = {"survey": Node.survey, "install": Node.install, "write": Node.write, "passwords": Node.rotate,
         "relax": Node.relax, "configure": Node.configure, "hand-over": Node.hand_over, "settle": Node.settle}


def main():
    with open(os.path.join(os.path.dirname(__file__), "variables.json"), encoding="utf-8") as file:
        variables = json.load(file)
    try:
        print(json.dumps(STEPS[sys.argv[1]](Node(**variables), *sys.argv[2:])))
    except Failure as failure:
        sys.exit(str(failure))


if __name__ == "__main__":
    main()

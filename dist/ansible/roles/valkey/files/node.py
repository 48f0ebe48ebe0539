"""The steps of the role on one machine: node.py STEP [ARGUMENT...]. Each prints JSON, or fails with the cause.

The variables are in variables.json beside this file. A record holds those that have been applied, and only their
differences are acted on. What a failover, CONFIG SET or a rotation of passwords has changed therefore stays.
"""

import json
import os
import re
import shutil
import socket
import sys

import archiver
import conffile
import pair
import restarts
from addresses import is_name, resolve
from backups import Backups
from certificates import CERT, Certificates
from conffile import as_text
from fleet import Fleet, Refused, keep_cli
from frontcluster import check_front_package
from frontport import RECOVERY_TIME, FrontPort
from memberfront import MemberFront
from move import ANNOUNCED, HIDDEN, Move
from packages import apt_install, install_packages, query_packages, refuse_downgrade, refuse_other_systems
from pair import ALONE
from shards import Shards
from system import Failure, digest, is_running, run, take_step
from tlsfolder import TLSFolder

RECORD = "/etc/valkey/ansible.json"
FILES = {"server": "/etc/valkey/valkey.conf", "sentinel": "/etc/valkey/sentinel.conf"}
FOLDERS = {"server": "/var/lib/valkey", "sentinel": "/var/lib/valkey-sentinel"}
NEW_PASSWORDS = {"server": "VALKEYCLI_NEW_AUTH", "sentinel": "VALKEYCLI_NEW_SENTINEL_AUTH"}
# Only a running server can change these safely: one that starts with a new appendonly is empty, and strict mode has
# an order.
LIVE_ONLY = {"appendonly", "min-sync-replicas", ALONE}
# Among the settings, but in no file: a digest of the TLS files, so that new ones are loaded.
CERTIFICATES = "(certificates)"
# Releases up to 0.4.0 do not start with this line. So it is set on a running sentinel that knows it, and leaves the
# file before other packages are installed.
ISOLATION = "sentinel close-when-isolated"
# The same holds for this directive of the server, which releases up to 0.5.0 do not know.
SET_ASIDE = "set-aside"
# Releases up to 0.6.0 know no recovery time, and their packages lack this file.
EXACTLY_ONCE_FILE = "/usr/share/valkey/exactly-once/sentinel.conf"
# With these, sentinels accept the host names that servers announce, and pass them on to clients.
BY_NAME = ["sentinel resolve-hostnames", "sentinel announce-hostnames"]
# A new machine takes these directives from no other: they describe one machine, or hold secrets.
PRIVATE = re.compile(r"bind|announce|priority$|zone|cpulist|^unixsocket|^tls-|^http-|file$|^role$|^rename-command$")


def has_data(folder):
    """A new file system has lost+found, and some have hidden entries such as .snapshot."""
    for parent, folders, files in os.walk(folder):
        folders[:] = [name for name in folders if not name.startswith(".")]
        links = [name for name in folders if os.path.islink(os.path.join(parent, name))]
        if links or any(not name.startswith(".") for name in files):
            return True
    return False


def cut_into_shards(name, machines, count):
    """Returns the machines by the name of their primary. Further shards are called NAME-2, NAME-3 and so on."""
    size = len(machines) // count
    return {name if i == 0 else f"{name}-{i + 1}": machines[i * size:(i + 1) * size] for i in range(count)}


class Node:
    def __init__(self, wanted, passwords, certificates=None):
        self.wanted = wanted
        self.passwords = passwords
        self.certificates = Certificates(certificates) if certificates else None
        shards = cut_into_shards(str(wanted["name"]), wanted["machines"], int(wanted["shards"]))
        self.name = next(name for name, hosts in shards.items() if wanted["host"] in hosts)
        sentinel_hosts = shards[str(wanted["name"])]
        server_hosts = [host for host in shards[self.name] if host not in wanted.get("tie_breakers", [])]
        self.has_server = wanted["host"] in server_hosts
        self.services = ["server"] * self.has_server + ["sentinel"] * (wanted["host"] in sentinel_hosts)
        self.packages = ["valkey-tools"] + [f"valkey-{service}" for service in self.services]
        addresses = {host: resolve(host, name) for host, name in wanted["addresses"].items()}
        self.address = addresses[wanted["host"]]
        # A name that was given only for ssh may mean nothing to clients.
        self.names = {addresses[host]: name for host, name in wanted["addresses"].items()
                      if is_name(name) and host not in wanted.get("ssh_only", [])}
        self.ports = {service: int(port) for service, port in wanted["ports"].items()}
        self.files = {service: conffile.File(FILES[service]) for service in self.services}
        self.new = not all(file.exists for file in self.files.values())
        self.identity = {"valkey_primary_name": self.name, "valkey_port": self.ports["server"],
                         "valkey_sentinel_port": self.ports["sentinel"]}
        self.record = {"identity": self.identity, "server": {}, "sentinel": {}, "passwords": {}}
        if os.path.exists(RECORD) and any(file.exists for file in self.files.values()):
            with open(RECORD, encoding="utf-8") as file:
                self.record = json.load(file)
        # The service whose record tells how this machine was set up.
        self.recorded = "server" if self.record["server"] else "sentinel"
        self.announced = self.address if self.keeps_address() else self.names.get(self.address, self.address)
        self.quorum_key = f"sentinel monitor {self.name}"
        self.settings = self.wanted_settings(quorum=len(sentinel_hosts) // 2 + 1)
        current = {service: self.passwords_in_use(service)[0] for service in FILES}
        self.fleet = Fleet(self.name, [addresses[host] for host in server_hosts],
                           [addresses[host] for host in sentinel_hosts], self.address, self.ports, current,
                           wanted["tls"], int(wanted["wait_seconds"]))
        self.move = Move(self.fleet, self.files, self.record, wanted.get("move_from"), by_name=bool(self.names))
        self.move.defer(self.settings["server"])
        self.shards = Shards(self.fleet, list(shards), wanted["shards_confirm"])
        # The machines of further shards lack the front port's program, which is the sentinel's.
        has_front = int(wanted.get("front", {"port": 0})["port"]) != 0 and self.has_server and self.shards.is_first()
        self.member_front = MemberFront(self.fleet, wanted, self.announced) if has_front else None
        # Backups and archives cover all shards, so the machines of the first one suffice.
        keeps_copies = self.shards.is_first() and self.has_server
        self.backups = Backups(self.fleet, **wanted.get("backup", {}) if keeps_copies else {})
        self.archiver = archiver.Archiver(self.fleet, self.settings["server"].get(CERTIFICATES, ""),
                                          **wanted.get("archive", {}) if keeps_copies else {})

    def lacks_its_name(self, service):
        key = {"server": "replica-announce-ip", "sentinel": "sentinel announce-ip"}[service]
        return self.address in self.names and self.record[service].get(key) == self.address

    def keeps_address(self):
        """Running sentinels keep the spelling under which they have met a machine."""
        return self.lacks_its_name(self.recorded) and not self.wanted["stop_all"]

    def wanted_settings(self, quorum):
        shared = {"bind": f"127.0.0.1 {self.address}"}
        if self.certificates:
            shared[CERTIFICATES] = self.certificates.digest()
        server = {**shared, "replica-announce-ip": self.announced, **self.cluster_settings(), **self.wanted["server"]}
        # Once on, they stay on: a sentinel does not start without them while its file has a name.
        by_name = {key: "yes" for key in BY_NAME if self.names or self.record["sentinel"].get(key) == "yes"}
        sentinel = {**shared, **by_name, "sentinel announce-ip": self.announced, self.quorum_key: quorum,
                    **self.wanted["sentinel"]}
        sentinel.update({f"sentinel {key} {self.name}": value for key, value in self.wanted["primary"].items()})
        if ISOLATION in self.record["sentinel"] and not self.outdated():
            sentinel.setdefault(ISOLATION, "yes")
        if SET_ASIDE in self.record["server"] and not self.outdated():
            server.setdefault(SET_ASIDE, "yes")
        return {"server": {key.lower(): as_text(value) for key, value in server.items()},
                "sentinel": {key: as_text(value) for key, value in sentinel.items()}}

    def cluster_settings(self):
        if not self.wanted["cluster"]:
            return {}
        settings = {"cluster-enabled": "yes", "cluster-announce-ip": self.address}
        if self.wanted["tls"]:
            settings["tls-cluster"] = "yes"
        if self.announced != self.address:
            settings.update({"cluster-announce-hostname": self.announced, "cluster-preferred-endpoint-type": "hostname"})
        return settings

    def pending(self, service):
        """Returns the settings whose variables have changed; the value of one that was removed is None."""
        if service == "server" and not self.has_server:
            return {}
        wanted, applied = self.settings[service], self.record[service]
        return {key: wanted.get(key) for key in {**applied, **wanted} if wanted.get(key) != applied.get(key)}

    def server_directive(self, key):
        return self.files["server"].get(key) if self.has_server else []

    def loses_server(self):
        """Tells whether this machine has run a server, and is to be a tie-breaker."""
        return not self.has_server and bool(self.record["server"])

    def passwords_in_use(self, service):
        """Returns those with which this machine logs in to a service. They differ during a rotation."""
        of_server, sentinel = self.server_directive("primaryauth"), self.files.get("sentinel")
        if sentinel is None:
            found = of_server if service == "server" else []
        elif service == "server":
            found = of_server + sentinel.get(f"sentinel auth-pass {self.name}")
        else:
            found = sentinel.get("sentinel sentinel-pass") or sentinel.get("requirepass")
        return [password for password in found if password] or [self.passwords[service]]

    def password_changed(self, service):
        return self.record["passwords"].get(service) != digest(self.passwords[service])

    def outdated(self):
        """Tells whether the installed packages are other than the given ones."""
        states = query_packages("${db:Status-Status} ${Version}\n", *self.packages).splitlines()
        return states != [f"installed {self.wanted['version']}"] * len(self.packages)

    def note(self, service, key, value):
        self.record[service].pop(key, None)
        if value is not None:
            self.record[service][key] = value

    def save_record(self):
        conffile.replace(RECORD, json.dumps(self.record, indent=1) + "\n", "root")

    def is_node(self):
        return "cluster-enabled" in self.record["server"]

    def refuse_unsafe(self):
        refuse_other_systems()
        for file in self.files.values():
            if conffile.MARK not in file.lines:
                raise Failure(f"{file.path} was not written by this role, which takes over no installation. "
                              "If neither its settings nor its data are needed, run: apt purge 'valkey-*'")
        try:
            socket.create_server((self.address, 0), family=socket.getaddrinfo(self.address, 0)[0][0]).close()
        except OSError:
            raise Failure(f"{self.address} is no address of this machine: set its valkey_address") from None
        former = self.record["identity"]["valkey_primary_name"]
        if former != self.name and former.startswith(self.shards.names[0]) and self.is_node():
            raise Failure(f"this machine belongs to the shard {former}, and the inventory puts it into {self.name}. "
                          "Keep the machines of each shard together, and add or remove shards only at the end")
        if self.is_node() and not self.wanted["cluster"]:
            raise Failure("this fleet has been made a cluster, which the role cannot undo: set valkey_cluster")
        for variable, value in self.record["identity"].items():
            if value != self.identity[variable]:
                raise Failure(f"{variable} is {value} in this fleet, and cannot be changed")
        if not self.wanted.get("allow_downgrade"):
            refuse_downgrade(query_packages("${Version}", f"valkey-{self.services[0]}"), self.wanted["version"])
        switches_tls = ("tls-port" in self.record[self.recorded]) != self.wanted["tls"]
        if switches_tls and is_running(self.recorded) and not self.wanted["stop_all"]:
            raise Failure("servers with and without TLS cannot talk, so a change of valkey_tls stops the whole fleet. "
                          "Allow that with -e valkey_stop_all=true")
        pending = {} if self.new else self.pending("server")
        becomes_pair = self.loses_server() or pending.get(ALONE) == "yes"
        if becomes_pair and (self.outdated() or self.wanted["stop_all"]):
            raise Failure("a running fleet becomes a pair only in a run without new packages and valkey_stop_all: "
                          f"run the playbook without valkey_tie_breaker and {ALONE} first")
        if self.record["server"].get(ALONE) == "yes" and pending.get("min-sync-replicas") == "0":
            raise Failure("without valkey_tie_breaker the fleet would also leave strict mode: set valkey_strict. "
                          "If that is wanted, remove it in a later run")
        self.move.refuse_unsafe()
        if self.move.following and not self.new and any(map(self.password_changed, self.services)):
            raise Failure("the passwords cannot change while the fleet follows the old server: run fleet cut-over first")

    def survey(self):
        """Changes nothing."""
        self.refuse_unsafe()
        self.backups.check()
        self.archiver.check()
        front_warnings = self.member_front.check(self.settings, self.outdated()) if self.member_front else []
        if self.certificates:
            self.tls_folder().choose()
        stopped = [service for service in self.services if not is_running(service)]
        passwords = [service for service in self.services if self.password_changed(service)]
        stale = [service for service in self.services if set(self.passwords_in_use(service)) != {self.passwords[service]}]
        changes = ["install the packages"] * self.outdated() + [f"start the {service}" for service in stopped]
        if not self.new:
            changes += [f"{service}: change {key}" for service in self.services for key in self.pending(service)]
            changes += [f"{service}: change the password" for service in passwords if service in stale]
        changes += ["change the front port"] * self.front_differs() + ["change the backups"] * self.backups.differ()
        changes += ["change the pause before a restart"] * restarts.differ(self.wanted.get("exactly_once"))
        changes += ["remove the server"] * self.loses_server()
        changes += ["form and balance the shards"] * self.shards_differ()
        is_unconfirmed = self.record.get("archive", {}) != self.archiver.state()
        archive = self.archiver.differs() or is_unconfirmed and not self.move.following
        changes += ["change the archive"] * archive + ["end the move"] * self.move.is_ending()
        return {
            "host": self.wanted["host"], "services": self.services, "archive": archive, "ends_move": self.move.is_ending(),
            "hidden": HIDDEN in self.record, "loses_server": self.loses_server(),
            "new": self.new, "stopped": bool(stopped), "outdated": self.outdated(), "changes": changes,
            "blank": not has_data(FOLDERS["server"]) and not any(file.exists for file in self.files.values()),
            "settings": [] if self.new else list(self.pending("server")), "passwords": bool(passwords) and not self.new,
            "warnings": [*self.warnings(rotated=[service for service in stale if service not in passwords]), *front_warnings],
            "unbalanced": self.shards_differ(),
            "replica": bool(self.server_directive("replicaof")), "example": self.example() if self.has_server else {},
        }

    def has_left_strict_mode(self):
        """Tells whether an operator has switched the mode off, as to run on one server, although the variables want it."""
        key = "min-sync-replicas"
        applied = self.settings["server"][key] != "0" and key not in self.pending("server")
        return self.has_server and applied and self.files["server"].get(key) in ([], ["0"])

    def warnings(self, rotated):
        if self.archiver.place and (self.move.following or self.new and self.move.wanted):
            yield "The archive begins with fleet cut-over. Until then the archivers wait, and are untested."
        if self.archiver.is_on_own_disk(FOLDERS["server"]):
            yield (f"{self.archiver.place} (valkey_archive) is on this machine's own disk, so the archive would be lost "
                   "with the machines. Mount a shared folder there, and restart the archivers.")
        if not self.new and not self.move.following and self.has_left_strict_mode():
            yield ("Strict mode has been switched off by hand, and stays so. Once all machines are back, run: "
                   f"valkey-cli --sentinel ... configure min-sync-replicas {self.settings['server']['min-sync-replicas']}")
        for service in rotated:
            yield f"The {service}s' password has been rotated, and stays so. Put it into the variables."
        if self.keeps_address():
            yield (f"The fleet knows this machine as {self.address}. To announce {self.names[self.address]}, "
                   "which stops the whole fleet briefly, run with -e valkey_stop_all=true.")
        if self.certificates:
            yield from self.tls_folder().warnings(self.announced)
        yield from self.backups.warnings()

    def example(self):
        """Returns this server's directives for a new machine, each with the variable that was last applied to it."""
        def is_shared(key):
            of_changed_modules = "." in key and "loadmodule" in self.pending("server")
            return key not in self.wanted.get("reserved", []) and not PRIVATE.search(key) and not of_changed_modules

        # A rewrite removes the line of a directive that Valkey lacks, once it is back at its default.
        directives = {**dict.fromkeys(self.record["server"], []), **self.files["server"].directives()}
        return {key: {"values": values, "variable": self.record["server"].get(key)}
                for key, values in directives.items() if is_shared(key)}

    def follow_example(self, example):
        """Takes over what has been set at run time, unless this machine's variable differs from the example's."""
        for key, found in example.items():
            if found["variable"] == self.settings["server"].get(key):
                self.files["server"].set(key, *found["values"])

    def package_has(self, package, path):
        if self.outdated():
            return path in run("dpkg-deb", "--contents", f"{self.wanted['packages']}/{package}.deb")
        return os.path.exists(path)

    def check_recovery_time(self):
        """Refuses what would keep a sentinel from starting again."""
        if RECOVERY_TIME not in self.wanted["primary"] or "sentinel" not in self.services:
            return
        if not self.package_has("valkey-sentinel", EXACTLY_ONCE_FILE):
            raise Failure(f"valkey_exactly_once and {RECOVERY_TIME} need packages newer than release 0.6.0")

    def prepare(self):
        """Lets running services accept what the next steps bring. That needs no healthy fleet."""
        self.check_recovery_time()
        if self.archiver.place and not self.package_has("valkey-tools", archiver.PROGRAM):
            raise Failure("valkey_archive needs packages newer than release 0.7.0")
        if self.move.wanted and not self.package_has("valkey-tools", archiver.PROGRAM):  # They came in one release.
            raise Failure("valkey_move_from needs packages newer than release 0.7.0: end the move before a downgrade")
        if self.has_server and self.settings["server"].get(ALONE) == "yes" and (self.outdated() or self.new):
            pair.check_package(self.wanted["packages"])
        if self.member_front and len(self.shards.names) > 1 and (self.outdated() or self.new):
            check_front_package(self.wanted["packages"])
        keep_cli(f"{self.wanted['packages']}/valkey-tools.deb" if self.outdated() or self.new else None)
        if self.wanted["cluster"]:
            self.shards.check_release()
        if self.new or self.wanted["stop_all"]:
            return {"changed": False}
        renewed = [service for service in self.services if self.pending(service).get(CERTIFICATES) and is_running(service)]
        if "server" in renewed:
            self.reload_certificates()
        # A sentinel loads them only at its start. It waits for its turn, unless it is cut off by the former ones.
        if "sentinel" in renewed and not self.fleet.answers("sentinel"):
            run("systemctl", "restart", "valkey-sentinel")
            self.note("sentinel", CERTIFICATES, self.certificates.digest())
            self.save_record()
        by_name = [key for key in BY_NAME if self.pending("sentinel").get(key) == "yes" and is_running("sentinel")]
        for key in by_name:
            self.switch_on(key)
        lowered = self.lower_quorum()
        return {"changed": bool(renewed or by_name or lowered)}

    def lower_quorum(self):
        """Fewer sentinels are not healthy with their former quorum, so this cannot wait for a restart.

        A higher quorum does wait for one, because it is safe only once the new sentinels have joined.
        """
        quorum = self.settings["sentinel"][self.quorum_key]
        if "sentinel" not in self.services or not is_running("sentinel"):
            return False
        if int(quorum) >= int(self.record["sentinel"].get(self.quorum_key, quorum)):
            return False
        for key in self.for_all_shards(self.files["sentinel"], self.quorum_key):
            self.fleet.ask("sentinel", "SENTINEL", "SET", key.split()[2], "quorum", quorum)
        self.note("sentinel", self.quorum_key, quorum)
        self.save_record()
        return True

    def check_old_server(self):
        warnings = self.move.check_first_sync(self.settings["server"], self.wanted["move_force"])
        return {"changed": False, "warnings": warnings}

    def announce(self):
        may_downgrade = self.wanted.get("allow_downgrade") and self.outdated()
        changed = self.move.announce(self.settings["server"].get(ANNOUNCED), may_downgrade)
        self.save_record()
        return {"changed": changed}

    def end_move(self):
        self.move.end()
        self.save_record()
        return {"changed": True}

    def tls_folder(self):
        return TLSFolder(os.path.dirname(CERT), "valkey", self.certificates,
                         self.record[self.recorded].get(CERTIFICATES))

    def install_certificates(self):
        return {"changed": self.tls_folder().install()}

    def reload_certificates(self):
        """The server's certificate may have expired. It goes unverified, on a connection within this machine."""
        options = self.fleet.tls_options() + ["--insecure"]
        if not self.fleet.answers("server", options):  # It does not know the new authority yet.
            options = ["--tls", "--insecure"]
        self.fleet.ask("server", "CONFIG", "SET", "tls-cert-file", CERT, tls_options=options)
        self.note("server", CERTIFICATES, self.certificates.digest())
        self.save_record()

    def try_install(self):
        """Finds what apt would refuse, while the services still run."""
        apt_install(self.wanted["packages"], self.packages, "--simulate")
        return {"changed": False}

    def install(self, *packages):
        install_packages(self.wanted["packages"], packages)
        run("install", "-d", "-o", "valkey", "-g", "valkey", "-m", "2770", os.path.dirname(RECORD))
        return {"changed": True}

    def begin_file(self, service, primary, port):
        """Gives a new file the lines that the fleet keeps from then on."""
        file = self.files[service]
        file.set("dir", [FOLDERS[service]])
        file.set("requirepass", [self.passwords[service]])
        if service == "sentinel":
            file.set(self.quorum_key, [primary, port, self.settings[service][self.quorum_key]])
            file.set(f"sentinel auth-pass {self.name}", [self.passwords["server"]])
        else:
            file.set("primaryauth", [self.passwords["server"]])
            if primary not in (self.address, self.announced) or int(port) != self.ports["server"]:
                file.set("replicaof", [primary, port])
        self.record[service] = {}
        self.record["passwords"][service] = digest(self.passwords[service])

    def edit(self, file, key, value):
        if key.startswith("sentinel monitor "):
            file.set(key, file.get(key)[:2] + [value])
        elif key == "loadmodule":
            file.set(key, *([module] for module in value.split()))
        elif value is None:
            file.set(key)
        elif key != CERTIFICATES:
            file.set(key, value.split() if key.startswith("sentinel ") else [value])

    def for_all_shards(self, file, key):
        """Returns a key, and if it is a sentinel's setting for the first shard, those for the others that it watches."""
        words = key.split()
        if len(words) != 3 or words[2] != self.name:
            return [key]
        watched = [name for name in self.shards.names[1:] if file.get(f"sentinel monitor {name}")]
        return [key] + [f"sentinel {words[1]} {name}" for name in watched]

    def write(self, how):
        """Brings the files of stopped services up to date. A new machine founds the fleet, or joins it.

        The servers of a new further shard start by themselves, and the task shard add links them.
        """
        primary, edited = (self.announced, str(self.ports["server"])), []
        if self.new and how != "found" and (self.shards.is_first() or self.shards.is_watched()):
            primary = self.fleet.find_primary()
            self.move.join()
        elif self.new and self.move.wanted:
            primary = self.move.found()
        self.move.defer(self.settings["server"])
        for service, file in self.files.items():
            if file.exists and is_running(service):
                continue
            if not file.exists:
                self.begin_file(service, *primary)
            elif self.lacks_its_name(service) and self.wanted["stop_all"]:
                file.rename_hosts(self.names)
                shutil.rmtree(file.path + ".quorum", ignore_errors=True)  # The sentinels form a group from their files.
            pending = {key: value for key, value in self.pending(service).items()
                       if not file.exists or key not in LIVE_ONLY}
            if is_running("server") and self.outdated():  # The sentinel starts before the new packages are installed.
                pending.pop(f"sentinel {RECOVERY_TIME} {self.name}", None)
            for key, value in pending.items():
                for each in self.for_all_shards(file, key):
                    self.edit(file, each, value)
                self.note(service, key, value)
            edited += [file] * bool(pending)
        if self.has_server and not self.files["server"].exists:
            self.follow_example(json.load(sys.stdin))
        self.move.complete_new_files()
        # After an interruption, no new file may lack its record, and no record may claim an edit that was not made.
        if self.new:
            self.save_record()
        for file in edited:
            file.save()
        self.save_record()
        return {"changed": bool(edited), "install": self.outdated() and not is_running("server")}

    def rotate(self):
        """Adds changed passwords and switches to them. The old ones stay valid, as clients still use them."""
        changed, variables = list(filter(self.password_changed, self.services)), {}
        for service in changed:
            old = [password for password in self.passwords_in_use(service) if password != self.passwords[service]]
            if old:
                self.fleet.passwords[service] = old[0]
                variables[NEW_PASSWORDS[service]] = self.passwords[service]
        if variables:
            self.fleet.wait_healthy()
            self.fleet.task("rotate-password", **variables)
        self.record["passwords"].update({service: digest(self.passwords[service]) for service in changed})
        self.save_record()
        return {"changed": bool(variables)}

    def config(self, *words):
        return self.fleet.ask("server", "CONFIG", *words)

    def set_live(self, key, value):
        """Changes a setting of the running server, and tells whether its value was another."""
        before = self.config("GET", key)
        if before != [key, value]:
            self.config("SET", key, value)
        changed = self.config("GET", key) != before
        self.config("REWRITE")
        self.note("server", key, value)
        self.save_record()
        return changed

    def switch_mode(self):
        """The task switches all servers in the order that strict mode needs, so only the first machine runs it."""
        key = "min-sync-replicas"
        value = self.settings["server"][key]
        differs = self.config("GET", key) != [key, value]
        if differs:
            self.fleet.wait_healthy()
            self.fleet.task("config", "set", key, value)
        return {"changed": differs}

    def switch_alone(self):
        value = self.settings["server"].get(ALONE)
        changed = pair.switch(self.fleet, value or "no")
        self.note("server", ALONE, value)
        self.save_record()
        return {"changed": changed}

    def remove_server(self):
        pair.remove_server(self.fleet, FILES["server"])
        self.record["server"] = {}
        self.record.pop(HIDDEN, None)
        self.save_record()
        return {"changed": True}

    def configure(self, role):
        """Changes what a running server can change, and names the services that need a restart for the rest."""
        primary = self.has_server and self.fleet.is_primary()
        if primary and role == "replica":
            return {"changed": False}
        changed, outdated, pending = False, self.outdated(), self.pending("server")
        later = ["immutable", "protected"] + ["Unknown option"] * (outdated or "loadmodule" in pending)
        for key, value in pending.items():
            if value is None or key in ("loadmodule", CERTIFICATES, ALONE):
                continue
            try:
                changed |= self.set_live(key, value)
            except Refused as error:
                if not any(word in str(error) for word in later):
                    raise
        restart = [service for service in self.services if outdated or self.pending(service).keys() - {ALONE}]
        return {"changed": changed, "host": self.wanted["host"], "primary": primary, "restart": restart,
                "serves": not self.move.lacks_copy(), "has_server": self.has_server}

    def shards_differ(self):
        leads = self.wanted["cluster"] and self.wanted["host"] == self.wanted["machines"][0]
        return leads and self.record.get("shards") != len(self.shards.names)

    def balance(self):
        """Runs only for a new number of shards, so it leaves slots alone that an operator has moved."""
        if not self.shards_differ():
            return {"changed": False}
        if self.record.get("shards", 1) == 1 and len(self.shards.names) > 1:
            self.shards.refuse_plain_front_ports()
        changed = self.shards.rebalance()
        self.record["shards"] = len(self.shards.names)
        self.save_record()
        return {"changed": changed}

    def hand_over(self, *stopping):
        if self.move.lacks_copy():  # The fleet may become healthy only by this restart.
            return {"changed": False}
        joined = not self.shards.is_first() and self.shards.join()  # A new sentinel has yet to watch the shard.
        forgot = self.fleet.wait_healthy() or joined
        if "server" not in stopping:
            return {"changed": forgot}
        moved = self.fleet.hand_over()
        self.fleet.wait_healthy()
        return {"changed": forgot or moved}

    def switch_on(self, key):
        self.fleet.ask("sentinel", "SENTINEL", "CONFIG", "SET", key.split()[1], "yes")
        self.note("sentinel", key, "yes")
        self.save_record()

    def settle(self):
        joined = self.wanted["cluster"] and self.shards.join()
        forgot = self.fleet.wait_healthy() or joined
        option = ISOLATION.split()[1]
        undecided = "sentinel" in self.services and ISOLATION not in self.record["sentinel"]
        isolates = undecided and self.fleet.ask("sentinel", "SENTINEL", "CONFIG", "GET", option)
        if isolates:
            self.switch_on(ISOLATION)
        sets_aside = self.has_server and SET_ASIDE not in self.record["server"] and self.config("GET", SET_ASIDE)
        if sets_aside:
            self.set_live(SET_ASIDE, "yes")
        if self.move.following:  # After go-back, the next cut-over's run has to apply the deferred settings again.
            self.save_record()
        relinked = restarts.apply(self.wanted.get("exactly_once"))
        return {"changed": forgot or relinked or bool(isolates or sets_aside)}

    def schedule_backups(self):
        changed = self.backups.differ()
        if changed:
            self.backups.apply()
        return {"changed": changed}

    def run_archiver(self):
        changed = self.archiver.apply()  # In a move it waits for strict mode, and so begins with the cut-over.
        if changed and self.archiver.place:
            # The fleet may know of this place from now on, even if no upload ever succeeds.
            place = self.archiver.state()["place"]
            former = self.record.get("archive", {}).get("place", place)
            self.record["archive"] = {"place": place if former == place else "several"}
            self.save_record()
        return {"changed": changed}

    def confirm_archive(self):
        """Runs when all archivers have changed, because the fleet forgets only a place that none is connected for."""
        former, wanted = self.record.get("archive", {}), self.archiver.state()
        if former == wanted or self.move.following or wanted and not self.archiver.can_begin():
            return {"changed": False}
        if former and former["place"] != wanted.get("place"):
            self.archiver.forget()
        if wanted:
            self.archiver.await_upload()
        self.record["archive"] = wanted
        self.save_record()
        return {"changed": True}

    def front_environment(self):
        """Returns the file that the front port's unit reads, which is empty if none is wanted."""
        return self.member_front.environment() if self.member_front else ""

    def access(self):
        """Returns what the applications' front ports need. After a rotation by hand, the password is not the variable's."""
        given = self.passwords["sentinel"]
        password = given if self.password_changed("sentinel") else self.fleet.passwords["sentinel"]
        return {"sentinels": self.fleet.endpoints("sentinel"), "password": password,
                "rotated_from": "" if password == given else digest(given)}

    def front_differs(self):
        environment = self.front_environment()
        if not environment:
            return "front" in self.record
        port = FrontPort(self.name)
        applied = self.record.get("front") == digest(environment) and port.environment() == environment
        outdated = self.record.get("front version") != self.wanted["version"] and port.reloads()
        return not applied or outdated or not is_running(f"sentinel-front@{self.name}")

    def front(self):
        """The packages reload a front port too, but only warn if that fails. So a new version is reloaded here again."""
        if not self.front_differs():
            return {"changed": False}
        port, environment = FrontPort(self.name), self.front_environment()
        if not environment:
            port.remove()
            del self.record["front"]
            self.record.pop("front version", None)
        elif "--keep-sessions" not in run("valkey-sentinel", "--help"):
            raise Failure("valkey_front_port needs packages newer than release 0.4.0")
        else:
            self.record.setdefault("front", "starting")  # After an interruption, the next run repeats or removes it.
            self.save_record()
            port.change(environment)
            self.record["front"] = digest(environment)
            self.record["front version"] = self.wanted["version"]
        self.save_record()
        return {"changed": True}


STEPS = {"survey": Node.survey, "install": Node.install, "prepare": Node.prepare, "write": Node.write,
         "passwords": Node.rotate, "mode": Node.switch_mode, "configure": Node.configure, "hand-over": Node.hand_over,
         "settle": Node.settle, "balance": Node.balance, "front": Node.front, "backups": Node.schedule_backups,
         "archiver": Node.run_archiver, "archive": Node.confirm_archive, "try-install": Node.try_install,
         "certificates": Node.install_certificates, "access": Node.access, "check-old-server": Node.check_old_server,
         "announce": Node.announce, "end-move": Node.end_move, "alone": Node.switch_alone,
         "remove-server": Node.remove_server}


if __name__ == "__main__":
    take_step(Node, STEPS)

"""The steps of the role on an application's machine: application.py STEP. Each prints JSON, or fails with the cause.

A record holds the options that came from the variables. The other ones in the front port's file are the operator's.
"""

import json
import shlex

import conffile
from addresses import endpoint, resolve, resolve_list, split_endpoint
from certificates import CA, CERT, KEY, Certificates
from frontcluster import FrontCluster, check_front_package
from frontfile import FrontFile, parse_options
from frontport import FrontPort, wait_options
from frontprogram import find_program
from frontrange import refuse_collisions
from node import RECORD as FLEET_RECORD
from ordering import Ordering
from packages import refuse_downgrade, refuse_other_systems
from system import Failure, digest, is_running, read, run, take_step
from tlsfolder import TLSFolder

PASSWORD = "VALKEY_FRONT_SENTINEL_AUTH"
WAITERS = "VALKEY_FRONT_WAIT_OUT_OUTAGES"
PORT = "6400"
TLS_FILES = {"cacert": CA, "cert": CERT, "key": KEY}
ANSWER_SECONDS = 5


class Application:
    def __init__(self, wanted, passwords, certificates):
        self.wanted = wanted
        self.password = passwords["sentinel"]
        self.name = str(wanted["name"])
        self.program = find_program()
        self.port = FrontPort(self.name, self.program.settings)
        self.is_wanted = str(wanted["port"]) != "0"
        self.ordering = Ordering(self.port.unit, wanted["before"] if self.is_wanted else [])
        self.tls_path = f"{self.program.settings}/front-{self.name}.tls"
        self.tls = TLSFolder(self.tls_path, self.program.user, Certificates(certificates)) if certificates else None
        self.record_path = f"{self.program.settings}/front-{self.name}.json"
        self.record = {"taken over": False}
        if self.port.environment():
            self.record = json.loads(read(self.record_path) or '{"taken over": true}')

    def belongs_to_fleet(self):
        """Tells whether this is a machine of the fleet, and has its front port from there."""
        return self.wanted["host"] in self.wanted["addresses"] and "front" in json.loads(read(FLEET_RECORD) or "{}")

    def sentinels(self):
        """The fleet's own view comes first, since a name that was given for ssh may mean nothing here."""
        if self.wanted["sentinels"]:
            return self.wanted["sentinels"].split(",")
        return [endpoint(resolve(host, name), self.wanted["sentinel_port"]) for host, name in self.wanted["addresses"].items()]

    def plain_options(self):
        """Returns those that the variables ask for, without --cluster. One that was set up by hand gets no defaults."""
        options = {}
        if not self.record["taken over"]:
            options = {"port": PORT, "keep-sessions": "", **parse_options(" ".join(wait_options(self.wanted["primary"])))}
        if self.wanted["port"]:
            options["port"] = str(self.wanted["port"])
        if self.tls:
            options.update({"tls": "", **{name: self.tls.path(file) for name, file in TLS_FILES.items()}})
        more = parse_options(str(self.wanted["options"] or ""))
        if "" in more:
            raise Failure(f"valkey_front_options begins with {more['']}, which is no option")
        return {**options, **more}

    def dropped_options(self):
        """Returns the names of the options that go unless the variables still ask for them."""
        dropped = [name for name in self.record.get("options", []) if name not in ("port", "sentinels")]
        if not self.wanted["tls"]:
            dropped += ["tls", *TLS_FILES]
        return dropped

    def cluster(self):
        dropped, present = self.dropped_options(), FrontFile(self.port.environment()).options()
        kept = {name: value for name, value in present.items() if name not in dropped}
        return FrontCluster(self.wanted["cluster"], self.wanted["shards"], {**kept, **self.plain_options()},
                            f"{self.program.programs}/valkey-sentinel")

    def options(self):
        options = self.plain_options()
        if self.cluster().is_served():
            options.setdefault("cluster", "")
        return options

    def file(self):
        """Returns the front port's file as it is to be."""
        file, options = FrontFile(self.port.environment()), self.options()
        if "sentinels" not in options and resolve_list(file.options().get("sentinels", "")) != set(self.sentinels()):
            file.set_option("sentinels", ",".join(self.sentinels()))
        for name, value in {**dict.fromkeys(self.dropped_options()), **options}.items():
            file.set_option(name, value)
        if self.wanted["tls"] and "tls" not in file.options():
            raise Failure("with valkey_tls, an application's machine needs valkey_front_tls_cert and valkey_front_tls_key")
        # Clients in containers may seem to be on other machines, but have no other front port. As an option, this would
        # close the clients once.
        if "bind" in file.options() and not file.get(WAITERS):
            file.set(WAITERS, "all")
        if "sentinel-user" not in file.options() and not self.password_is_former():
            file.set(PASSWORD, self.password)
        return file

    def password_is_former(self):
        """A run without the fleet's machines knows only the variable, which a rotation by hand has left behind."""
        return not self.wanted["sentinels"] and self.record.get("rotated from") == digest(self.password)

    def outdated(self):
        return self.program.version() != self.wanted["version"] and not self.program.is_shared()

    def state(self, file):
        return {"taken over": self.record["taken over"], "options": list(self.options()), "file": digest(file.text),
                "version": self.program.version(),
                "rotated from": self.wanted["rotated_from"] if self.wanted["sentinels"] else self.record.get("rotated from", "")}

    def port_changes(self):
        if self.belongs_to_fleet():
            return []
        if not self.is_wanted:
            return ["remove the front port"] if read(self.record_path) else []
        former, file = FrontFile(self.port.environment()), self.file()
        due = {
            "install the program": self.outdated(),
            "install the certificates": self.tls and self.tls.pending(),
            f"set the options {file.get('OPTIONS')}": file.options() != former.options(),
            "set the sentinels' password": file.get(PASSWORD) != former.get(PASSWORD),
        }
        if is_running(f"sentinel-front@{self.name}"):
            due["reload the front port"] = self.record != self.state(file)
        else:
            due["start the front port"] = True
        return [change for change, is_due in due.items() if is_due]

    def warnings(self):
        if self.program.is_shared() and self.program.version() != self.wanted["version"]:
            yield (f"The front port stays at {self.program.version()}, because other packages would restart this "
                   "machine's server or sentinel.")
        if self.tls:
            yield from self.tls.warnings("127.0.0.1")

    def survey(self):
        """Changes nothing."""
        refuse_other_systems()
        is_ours = self.is_wanted and not self.belongs_to_fleet()
        outdated = is_ours and self.outdated()
        if outdated and not self.wanted["allow_downgrade"]:
            refuse_downgrade(self.program.version(), self.wanted["version"])
        try:
            warnings = list(self.warnings()) if is_ours else []
        except Failure as failure:  # It names the fleet's variables.
            text = str(failure).replace("valkey_tls_cert", "valkey_front_tls_cert")
            raise Failure(text.replace("valkey_tls_key", "valkey_front_tls_key")) from None
        if is_ours:
            warnings += self.cluster().check(judge_program=not outdated)
            refuse_collisions(self.port, self.file().options(), self.wanted["shards"], {})
        return {"outdated": outdated, "warnings": warnings + list(self.ordering.warnings()),
                "changes": self.port_changes() + ["order the application's services"] * self.ordering.differs()}

    def check_sentinels(self, file):
        """A front port starts even if no sentinel lets it in, so the new settings are tried first."""
        options = file.options()
        command = ["timeout", str(ANSWER_SECONDS), f"{self.program.programs}/valkey-cli", "-e", *["--tls"] * ("tls" in options)]
        for name, flag in {"cacert": "--cacert", "cert": "--cert", "key": "--key", "sentinel-user": "--user"}.items():
            command += [flag, *shlex.split(options[name])] if name in options else []
        causes = []
        for sentinel in sorted(resolve_list(options["sentinels"])):
            host, port = split_endpoint(sentinel)
            question = ["-h", host, "-p", port, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.name]
            try:
                if run(*command, *question, VALKEYCLI_AUTH=file.get(PASSWORD)).strip():
                    return
                causes.append(f"{sentinel} does not know {self.name}")
            except Failure as failure:
                output = str(failure).partition("\n")[2].strip()
                causes.append(f"{sentinel}: {output or 'no answer'}")
        raise Failure("no sentinel names the primary to this machine, so its front port's settings stay as they were. "
                      "Check the firewall, and run the playbook without --limit.\n" + "\n".join(causes))

    def save_record(self, record):
        conffile.replace(self.record_path, json.dumps(record, indent=1) + "\n", "root", 0o600)

    def run_port(self):
        if self.outdated():
            if int(self.wanted["shards"]) > 1:
                check_front_package(self.wanted["packages"])
            self.program.install(self.wanted["packages"], self.wanted["version"])
        if self.tls:
            self.tls.install()
        file = self.file()
        self.check_sentinels(file)
        self.save_record(self.record)  # After an interruption, the role's file must not pass for the operator's.
        self.port.change(file.text)
        self.save_record(self.state(file))

    def remove_port(self):
        """The program stays, since it may serve another fleet."""
        self.port.remove()
        run("rm", "-rf", self.tls_path, self.record_path)

    def apply(self):
        if self.port_changes():
            if self.is_wanted:
                self.run_port()
            else:
                self.remove_port()
        self.ordering.apply()
        return {"changed": True}


if __name__ == "__main__":
    take_step(Application, {"survey": Application.survey, "apply": Application.apply})

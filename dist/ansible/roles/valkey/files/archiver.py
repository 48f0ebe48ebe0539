"""Runs the archiver of this machine as a service, and gives root the command fleet-archive."""

import os
import pathlib
import re
import shlex
import time

import conffile
from system import Failure, digest, journal, run, succeeds

PROGRAM = "/usr/bin/valkey-archive"
# It has its own copy of the secrets, because root must not run what the servers can replace in /etc/valkey.
COMMAND = "/usr/local/sbin/fleet-archive"
# An archiver that refuses its settings has ended by then.
START_SECONDS = 2

COMMAND_TEXT = """#!/bin/sh
# Written by the Ansible role valkey: valkey-archive with this fleet's archive, sentinels and secrets.
export {variables}
task=$1
[ $# = 0 ] || shift
case $task in
list | verify | dump) exec {program} "$task" {source} "$@" ;;
restore) exec {program} restore {source} {fleet} "$@" ;;
forget) exec {program} forget {fleet} "$@" ;;
esac
echo "usage: fleet-archive list|verify|dump|restore|forget [OPTION...]" >&2
exit 2
"""

# Restart= does not cover a dependency that has failed, but it does cover this command. So each attempt tries the mount.
FOLDER_TEXT = r"""[Service]
ExecStartPre=+systemd-run --quiet --collect "--property=RequiresMountsFor=\"{argument}\"" /bin/true
ReadWritePaths="{folder}"
"""


def words(value):
    """Returns the items of a YAML list, or else the value as the only one."""
    return [str(item) for item in (value if isinstance(value, list) else [value]) if item not in (None, "")]


def mount_of(path):
    """Returns the mount point that has a path, which need not exist yet."""
    folder = pathlib.Path(os.path.realpath(path))
    return next(above for above in [folder, *folder.parents] if os.path.ismount(above))


class Archiver:
    """certificates is a digest of the TLS files. Without a place, there is to be no archiver."""

    def __init__(self, fleet, certificates, place="", environment=None, instance=False, recipient="", keep="", options=""):
        self.fleet = fleet
        self.certificates = certificates
        self.place = str(place or "")
        self.variables = {name: str(value) for name, value in (environment or {}).items()}
        self.access = ["--s3-instance-credentials"] if instance else []
        self.options = ["--keep", str(keep).replace(" ", ""), *(f"--recipient {key}" for key in words(recipient)),
                        " ".join(words(options))]
        self.unit = f"valkey-archive@{fleet.name}.service"
        self.environment = f"/etc/valkey/archive-{fleet.name}.env"
        self.drop_in = f"/etc/systemd/system/{self.unit}.d/00-folder.conf"
        self.modes = {self.environment: 0o600, COMMAND: 0o700, self.drop_in: 0o644}

    def is_folder(self):
        return os.path.isabs(self.place)

    def is_on_own_disk(self, data_folder):
        return self.is_folder() and mount_of(self.place) in (mount_of("/"), mount_of(data_folder))

    def check(self):
        if not self.place:
            return
        if not re.fullmatch(r'(/|s3://)[^"\\%\n]+', self.place):
            raise Failure("valkey_archive must be s3://bucket/prefix or an absolute path, without \", \\ and %")
        if not all(re.fullmatch(r"[A-Za-z_]\w*", name, re.ASCII) for name in self.variables):
            raise Failure("the keys of valkey_archive_environment must be names of variables, such as AWS_REGION")
        if any("--s3-" in option for option in self.options):
            raise Failure("set S3 up in valkey_archive_environment, since a restore does not get valkey_archive_options")
        if any("AGE-SECRET-KEY" in option for option in self.options):
            raise Failure("valkey_archive_recipient must be the public key, which begins with age1")

    def files(self):
        if not self.place:
            return {}
        variables = {**self.variables, **self.fleet.cli_variables()}
        options = ["--sentinel", self.fleet.endpoints("sentinel"), *self.fleet.tls_options(), *self.access, *self.options]
        files = {
            # With the digest, new certificates change the file and so restart the service.
            self.environment: conffile.environment(PLACE=self.place, OPTIONS=" ".join(options),
                                                   CERTIFICATES=self.certificates, VALKEY_ARCHIVE_SHORTEN="yes",
                                                   **variables),
            COMMAND: COMMAND_TEXT.format(variables=shlex.join(f"{name}={value}" for name, value in variables.items()),
                                         program=PROGRAM, source=shlex.join(["--from", self.place, *self.access]),
                                         fleet=shlex.join(self.fleet.cli_options())),
        }
        if self.is_folder():
            files[self.drop_in] = FOLDER_TEXT.format(folder=self.place, argument=self.place.replace("$", "$$"))
        return files

    def installed_files(self):
        """An archiver that was set up by hand has no COMMAND, and is not the role's to remove."""
        if not os.path.exists(COMMAND):
            return {}
        return {path: os.fsdecode(pathlib.Path(path).read_bytes()) for path in self.modes if os.path.exists(path)}

    def state(self):
        """Returns what the role records once the archive is seen to work."""
        if not self.place:
            return {}
        endpoint = self.variables.get("AWS_ENDPOINT_URL_S3") or self.variables.get("AWS_ENDPOINT_URL", "")
        return {"place": digest(f"{endpoint} {self.place}"), "settings": digest(self.files()[self.environment])}

    def differs(self):
        is_stopped = bool(self.place) and not succeeds("systemctl", "is-active", "--quiet", self.unit)
        return is_stopped or self.installed_files() != self.files()

    def apply(self):
        """Tells whether anything has changed. If the archiver refuses its settings, it gets the former ones back."""
        if not self.differs():
            return False
        if self.is_folder():
            self.make_folder()
        former, began = self.installed_files(), time.time()
        if self.install(self.files()):
            return True
        log = journal(self.unit, began)
        self.install(former)
        raise Failure(f"the archiver does not start, so check valkey_archive and its variables:\n{log}")

    def make_folder(self):
        if not os.path.exists(self.place):
            run("install", "-d", "-o", "valkey", "-g", "valkey", "-m", "700", self.place)
        if not succeeds("runuser", "-u", "valkey", "--", "test", "-w", self.place):
            raise Failure(f"the user valkey cannot write to {self.place} (valkey_archive)")

    def install(self, files):
        """Runs the service with these files, or ends it if there are none. Tells whether that has worked."""
        succeeds("systemctl", "stop", self.unit)  # Older packages have no such unit.
        succeeds("systemctl", "disable", self.unit)
        run("rm", "-f", *self.modes)
        for path, text in files.items():
            os.makedirs(os.path.dirname(path), exist_ok=True)
            conffile.replace(path, text, "root", self.modes[path])
        run("systemctl", "daemon-reload")
        return not files or self.start()

    def start(self):
        if not succeeds("systemctl", "enable", "--now", self.unit):
            return False
        started = self.process()
        time.sleep(START_SECONDS)
        return started != "0" and self.process() == started

    def process(self):
        return run("systemctl", "show", "--value", "--property", "MainPID", self.unit).strip()

    def forget(self):
        """Servers of packages without the program know of no archive."""
        if os.path.exists(PROGRAM):
            run(PROGRAM, "forget", *self.fleet.cli_options(), **self.fleet.cli_variables())

    def can_begin(self):
        """An operator may have switched strict mode off, to run on one server. The archivers wait for it."""
        return bool(re.search(r"min_sync_replicas:[1-9]", self.fleet.info("replication")))

    def newest_time(self):
        found = re.search(r"archive_newest_time:(\d+)", self.fleet.info("replication"))
        return int(found[1]) if found else 0

    def await_upload(self):
        """An archiver keeps trying a bucket that refuses it, so only a new upload shows that the settings are right."""
        before, began, deadline = self.newest_time(), time.time(), time.monotonic() + self.fleet.wait_seconds
        while self.newest_time() <= before:
            if time.monotonic() > deadline:
                raise Failure("the archive has not advanced within valkey_wait_seconds. The archivers keep trying, and "
                              "a large first dump may need longer. If fleet status warns of an archive that you have "
                              f"given up, run fleet-archive forget.\n{journal(self.unit, began - 60)}")
            time.sleep(1)

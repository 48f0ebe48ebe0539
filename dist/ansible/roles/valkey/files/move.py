"""Has a new fleet follow an old server. The operator's tasks cut-over and go-back decide which of the two leads."""

import contextlib
import re

from addresses import endpoint, is_name, resolve, resolve_list, split_endpoint
from firstsync import FirstSync
from fleet import Refused
from oldserver import OldServer
from system import Failure, is_running

# The record's key for the variable. The sentinels' own line changes when the old fleet fails over.
RECORDED = "move from"
PORT = 6379
# The record's key for a server that the role has hidden from the old sentinels' clients.
HIDDEN = "move hides"
ANNOUNCED = "replica-announced"
# With these, no server is promoted, none waits for strict mode, and the old sentinels name none to their clients.
FOLLOWING = {"min-sync-replicas": "0", "min-replicas-to-write": "0", "replica-priority": "0", ANNOUNCED: "no"}
# What cut-over leaves. None is the directive's default.
CUT_OVER = {"min-sync-replicas": "1", "min-replicas-to-write": "0", "replica-priority": None, "slave-priority": None,
            ANNOUNCED: None}


def parse(variable):
    """Returns the variable in one spelling."""
    if not variable:
        return ""
    host, port = split_endpoint(str(variable))
    port = int(port or PORT)
    if is_name(host) and not re.fullmatch(r"\w[\w.-]*", host, re.ASCII) or port not in range(1, 65536):
        raise Failure("valkey_move_from must be HOST:PORT, such as 10.0.0.9:6379")
    return endpoint(host, port)


class Move:
    """files and record are this machine's. by_name tells whether its sentinel accepts host names."""

    def __init__(self, fleet, files, record, variable, by_name):
        self.fleet = fleet
        self.files = files
        self.record = record
        self.wanted = parse(variable)
        self.by_name = by_name
        self.key = f"sentinel move-from {fleet.name}"
        # Sentinels keep the address of a former old server in this line, which every release accepts.
        self.retired_key = f"sentinel rename-command {fleet.name} MOVED-FROM"
        self.following = RECORDED in record and "sentinel" in files and self.finds_following()
        # For new files: the old server's host and port, and whether a login there has to name the user.
        self.source, self.names_user = None, False
        # Also for new files: the old server of a move that has ended.
        self.retired = None

    def view(self, address):
        """Returns a sentinel's fields for the primary, or none if it does not answer."""
        try:
            words = self.fleet.ask("sentinel", "SENTINEL", "MASTER", self.fleet.name, address=address)
        except Refused:
            return {}
        return dict(zip(words[::2], words[1::2]))

    def finds_following(self):
        view, file = self.view(self.fleet.own), self.files["sentinel"]
        if view:
            return view.get("move-state") == "following"
        return file.exists and file.get(self.key) == file.get(f"sentinel monitor {self.fleet.name}")[:2]

    def defer(self, settings):
        """Takes what cut-over will set as both wanted and applied, so that other values wait until after that task."""
        if not self.following or "server" not in self.files:  # A tie-breaker's record must show no server.
            return
        for known in settings, self.record["server"]:
            for key, value in CUT_OVER.items():
                known.pop(key, None)
                if value is not None:
                    known[key] = value

    def is_ending(self):
        return RECORDED in self.record and not self.wanted

    @staticmethod
    def refuse_existing_fleet():
        raise Failure("valkey_move_from can be given only to a new fleet, and cannot change, since it would replace the "
                      "fleet's data. To delete that data and start afresh, run on all its machines: apt purge 'valkey-*'")

    def refuse_early_end(self):
        if self.following and not self.wanted:
            raise Failure("the fleet still follows the old server: keep valkey_move_from until after fleet cut-over")

    def refuse_unsafe(self):
        if self.wanted and self.wanted != self.record.get(RECORDED) and any(file.exists for file in self.files.values()):
            self.refuse_existing_fleet()
        self.refuse_early_end()
        if self.is_ending() and self.old_server_is_replica():
            raise Failure("stop the old server first, and then remove valkey_move_from. It is still a replica of the "
                          "fleet, and the sentinels would take it for one of their own")

    def old_server_is_replica(self):
        source = self.files["sentinel"].get(self.key)
        if not source:
            return False
        try:
            replicas = re.findall(r"ip=([^,]+),port=(\d+)", self.fleet.info("replication"))
        except Failure:  # The fleet has no primary, and this run may be its repair.
            return False
        linked = resolve_list(",".join(endpoint(*replica) for replica in replicas))
        return bool(resolve_list(endpoint(*source)) & (linked - resolve_list(self.fleet.endpoints("server"))))

    def found(self):
        """Checks the old server for a new fleet, and returns its host and port."""
        host, port = split_endpoint(self.wanted)
        try:
            address = resolve(host, host)
        except (Failure, UnicodeError):
            raise Failure(f"valkey_move_from needs an address that all machines reach, and {host} has none here") from None
        if endpoint(address, port) in self.fleet.endpoints("server").split(","):
            raise Failure("valkey_move_from names a server of this fleet: give the fleet other machines, or another valkey_port")
        self.source, self.following = (host if self.by_name else address, port), True
        self.names_user = not OldServer(self.fleet, *self.source).check()
        return self.source

    def check_first_sync(self, settings, force):
        """Fails if the new fleet could not take the old server's data, and returns warnings."""
        old = OldServer(self.fleet, *self.found())
        old.log_in()
        return FirstSync(old, settings).check(force)

    def lacks_copy(self):
        """Tells whether this machine's server fails to follow an old one that is up. Its restart then harms nobody."""
        if not self.following or "down" in self.view(self.fleet.own).get("flags", ""):
            return False
        return self.fleet.own_info().get("master_link_status") == "down"

    def announce(self, wanted, may_downgrade):
        """Hides the running server exactly while the fleet follows, and tells whether that is a change.

        Sentinels of release 0.8.0 would hide it from the tasks too, so it stays announced while the fleet has one.
        """
        views = list(filter(None, map(self.view, self.fleet.sentinels)))
        if not views or not is_running("server"):
            return False
        hides = self.following and not may_downgrade and all("move-old-replicas" in view for view in views)
        if not self.following and HIDDEN not in self.record:
            return False
        value = "no" if hides else wanted or "yes"
        differs = self.fleet.ask("server", "CONFIG", "GET", ANNOUNCED) != [ANNOUNCED, value]
        if differs:
            self.fleet.ask("server", "CONFIG", "SET", ANNOUNCED, value)
            self.fleet.ask("server", "CONFIG", "REWRITE")
        self.record.pop(HIDDEN, None)
        if hides:
            self.record[HIDDEN] = True
        return differs

    def join(self):
        """Takes the move over from the other machines. After the cut-over, the old server may be gone."""
        view = next(filter(None, map(self.view, self.fleet.sentinels)), {})
        self.following = view.get("move-state") == "following"
        self.retired = view.get("moved-from")
        self.refuse_early_end()
        if not self.wanted:
            return
        if not view:
            raise Failure("no sentinel says how far the move has come: check fleet status, and run the playbook again")
        if not view.get("move-from"):
            self.refuse_existing_fleet()
        host, _, port = view["move-from"].rpartition(":")
        self.source = host.strip("[]"), port
        self.names_user = not OldServer(self.fleet, *self.source).check() if self.following else self.others_name_user()

    def others_name_user(self):
        for address in self.fleet.servers:
            with contextlib.suppress(Refused):
                return "default" in self.fleet.ask("server", "CONFIG", "GET", "primaryuser", address=address)
        return False

    def complete_new_files(self):
        if self.retired and "sentinel" in self.files and not self.files["sentinel"].exists:
            self.files["sentinel"].set(self.retired_key, [self.retired])
        if not self.source:
            return
        self.record[RECORDED] = self.wanted
        server, sentinel = self.files.get("server"), self.files["sentinel"]
        if not sentinel.exists:
            sentinel.set(self.key, list(self.source))
        if server is None or server.exists:
            return
        if self.names_user:  # A server without a password refuses AUTH, unless that names the user.
            server.set("primaryuser", ["default"])
        if self.following:
            self.record[HIDDEN] = True
            for key, value in FOLLOWING.items():
                server.set(key, [value])

    def end(self):
        file = self.files["sentinel"]
        if is_running("sentinel"):
            self.fleet.ask("sentinel", "SENTINEL", "SET", self.fleet.name, "move-from", "no", "one")
        elif file.exists:
            if file.get(self.key):
                file.set(self.retired_key, [endpoint(*file.get(self.key))])
            file.set(self.key)
            file.save()
        del self.record[RECORDED]

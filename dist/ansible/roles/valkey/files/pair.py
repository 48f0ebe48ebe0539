"""Takes a running fleet from three servers to a pair with a tie-breaker, and back."""

import os
import tempfile

from system import Failure, is_running, read, run

# The directive that lets a server go on without the other. It is switched by a task, which first checks the fleet.
ALONE = "sync-serve-alone"


def check_package(folder):
    """Refuses a server that would not start with the directive."""
    with tempfile.TemporaryDirectory() as root:
        run("dpkg-deb", "--extract", f"{folder}/valkey-server.deb", root)
        if ALONE not in read(f"{root}/usr/share/valkey/valkey.conf"):
            raise Failure(f"valkey_tie_breaker and {ALONE} need packages newer than release 0.8.0")


def switch(fleet, value):
    """Tells whether the fleet had another value. The task sets all servers, so only the first machine runs it."""
    if fleet.ask("server", "CONFIG", "GET", ALONE) == [ALONE, value]:
        return False
    if value == "no":
        fleet.wait_healthy()  # The third server has to be in sync first.
    else:
        fleet.forget_retired()  # The task refuses while a dead machine is listed. Two servers are not healthy yet.
    fleet.task("config", "set", ALONE, value)
    return True


def remove_server(fleet, file):
    """Leaves a tie-breaker only its sentinel. The server's data stays on the disk."""
    if is_running("server"):
        fleet.wait_healthy()
        if fleet.hand_over():
            fleet.wait_healthy()
    run("apt-get", "remove", "--quiet", "--yes", "--allow-change-held-packages", "--option", "DPkg::Lock::Timeout=300",
        "valkey-server", DEBIAN_FRONTEND="noninteractive")
    if os.path.exists(file):
        os.remove(file)

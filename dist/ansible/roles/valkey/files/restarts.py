"""The drop-in with which a strict server restarts at once."""

import os

from system import run

SHIPPED = "/usr/share/valkey/exactly-once/restart.conf"
LINK = "/etc/systemd/system/valkey-server.service.d/00-restart.conf"


def differ(exactly_once):
    """Packages up to release 0.7.0 lack the drop-in. Another file in the link's place is the operator's, and stays."""
    if exactly_once and os.path.exists(SHIPPED):
        return not os.path.lexists(LINK)
    return os.path.islink(LINK) and os.readlink(LINK) == SHIPPED


def apply(exactly_once):
    """Returns whether anything has changed. A running server needs no restart."""
    if not differ(exactly_once):
        return False
    if os.path.islink(LINK):
        os.remove(LINK)
    else:
        os.makedirs(os.path.dirname(LINK), exist_ok=True)
        os.symlink(SHIPPED, LINK)
    run("systemctl", "daemon-reload")
    return True

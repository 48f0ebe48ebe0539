"""serveswift.py FOLDER PORT runs all of OpenStack Swift in this process, with S3 on that port of loopback.

It has the bucket "archive", for the key "test:tester" with the secret "testing".
"""

import array
import pathlib
import sys

import eventlet
import eventlet.wsgi
from swift.common import utils

# The modules below would otherwise want /etc/swift/swift.conf.
utils.HASH_PATH_SUFFIX = b"test"

from swift.account.server import AccountController
from swift.common import ring, swob, wsgi
from swift.container.server import ContainerController
from swift.obj.server import ObjectController

FILTERS = ["s3api", "tempauth", "slo"]


class NoCache:
    """Stands in for memcached, without which tempauth refuses to work."""

    def get(self, *_, **__):
        return None

    set = delete = get


def serve(listener, application):
    eventlet.wsgi.server(listener, application, protocol=wsgi.SwiftHttpProtocol, log_output=False)


def start_storage(folder, kind, controller):
    listener = eventlet.listen(("127.0.0.1", 0))
    host, port = listener.getsockname()
    device = {"id": 0, "zone": 0, "device": "disk", "ip": host, "port": port}
    ring.RingData([array.array("H", [0, 0])], [device], 31).save(str(folder / f"{kind}.ring.gz"))
    settings = {"devices": str(folder), "swift_dir": str(folder), "mount_check": "false", "log_requests": "false"}
    eventlet.spawn(serve, listener, controller(settings))


def load_proxy(folder):
    filters = "".join(f"[filter:{name}]\nuse = egg:swift#{name}\n" for name in FILTERS)
    config = folder / "proxy.conf"
    config.write_text(f"""[DEFAULT]
swift_dir = {folder}
account_autocreate = true
user_test_tester = testing .admin
log_level = ERROR
[pipeline:main]
pipeline = {" ".join(FILTERS)} proxy-server
[app:proxy-server]
use = egg:swift#proxy
{filters}""")
    proxy = wsgi.loadapp(str(config))
    return lambda request, respond: proxy({**request, "swift.cache": NoCache()}, respond)


def main():
    folder, port = pathlib.Path(sys.argv[1]), int(sys.argv[2])
    (folder / "disk").mkdir()
    start_storage(folder, "account", AccountController)
    start_storage(folder, "container", ContainerController)
    start_storage(folder, "object", ObjectController)
    proxy = load_proxy(folder)
    creation = swob.Request.blank("/v1/AUTH_test/archive", {"REQUEST_METHOD": "PUT", "swift.authorize_override": True})
    response = creation.get_response(proxy)
    if not response.is_success:
        sys.exit(f"the bucket was not created: {response.status}")
    serve(eventlet.listen(("127.0.0.1", port)), proxy)


main()

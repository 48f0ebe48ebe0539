"""An application for programs.go, which explains its variables and its reports.

The argument is counter, queue, channel, celery or rq.
"""

import contextlib
import itertools
import logging
import multiprocessing
import os
import signal
import ssl
import sys
import threading
import time
import urllib.parse

import redis.sentinel

URL = os.environ["REDIS_URL"]
URL_PARTS = urllib.parse.urlsplit(URL)
SENTINELS = os.environ["SENTINELS"].split()
KEY = f"redis-py:{os.getpid()}"
PACE_SECONDS = float(os.environ["PACE_SECONDS"])
TIMEOUT_SECONDS = float(os.environ["TIMEOUT_SECONDS"])
OPTIONS = {"socket_timeout": TIMEOUT_SECONDS, "retry_on_timeout": True} if TIMEOUT_SECONDS else {}
# On a slow network a consumer is slower than its producer. An ever longer queue would then look like a pause.
ROOM = multiprocessing.BoundedSemaphore(3)


def report(event, detail):
    try:
        os.write(3, f"{event} {detail!r}\n".encode())
    except BrokenPipeError:  # The test was interrupted. It has given this program and its workers their own group.
        os.killpg(0, signal.SIGKILL)


def repeat(step):
    for number in itertools.count(1):
        try:
            step(number)
        except Exception as error:
            report("failed", error)
        time.sleep(PACE_SECONDS)


def start_producer(send, runner=threading.Thread):
    def produce(number):
        ROOM.acquire(timeout=1)  # A lost item never gives its room back.
        report("began", number)
        send(number)
        report("sent", number)

    runner(target=repeat, args=[produce], daemon=True).start()


def receive(number):
    report("received", number)
    with contextlib.suppress(ValueError):  # An item that went without room must not add any.
        ROOM.release()


def connect():
    if not SENTINELS:
        return redis.from_url(URL, **OPTIONS)
    sentinels = redis.sentinel.Sentinel([address.split(":") for address in SENTINELS])
    return sentinels.master_for(URL_PARTS.hostname, db=URL_PARTS.path[1:], **OPTIONS)


def run_counter():
    client = connect()

    def count(number):
        report("began", number)
        report("counted", client.incr(KEY))

    repeat(count)


def run_queue():
    client = connect()

    def consume(_):
        while True:
            receive(int(client.blpop(KEY)[1]))

    start_producer(lambda number: client.rpush(KEY, number))
    repeat(consume)


def run_channel():
    client = connect()
    subscribed = threading.Event()

    def publish(number):
        subscribed.wait()
        client.publish(KEY, number)

    def listen(_):  # It begins again after an error, because redis-py cannot continue a broken subscription.
        with client.pubsub() as subscription:
            subscription.subscribe(KEY)
            for item in subscription.listen():
                subscribed.set()
                if item["type"] == "message":
                    receive(int(item["data"]))

    start_producer(publish)
    repeat(listen)


class Complaints(logging.Handler):
    """A worker tells of a broken connection only in its log."""

    def emit(self, record):
        report("failed", self.format(record))


def run_celery():
    import celery.signals  # The others start faster without it.

    app = celery.Celery(broker=";".join(f"sentinel://{address}{URL_PARTS.path}" for address in SENTINELS) or URL)
    app.conf.broker_transport_options = {"master_name": URL_PARTS.hostname, **OPTIONS}
    if URL_PARTS.scheme == "rediss":  # By default Celery accepts any certificate.
        app.conf.broker_use_ssl = {"ssl_cert_reqs": ssl.CERT_REQUIRED}

    @app.task
    def job(number):
        receive(number)

    @celery.signals.worker_ready.connect
    def begin(**_):
        logging.getLogger("celery.worker.consumer.consumer").addHandler(Complaints(logging.WARNING))
        start_producer(job.delay)

    app.worker_main(["--quiet", "worker"])


def run_rq():
    import rq

    queue = rq.Queue(KEY, connection=connect())
    # The worker forks for each job, and a child would inherit the locks that a producing thread holds.
    start_producer(lambda number: queue.enqueue("__main__.receive", number), multiprocessing.Process)
    logging.getLogger("rq.worker").addHandler(Complaints(logging.WARNING))
    # The thread that listens for the worker's commands ends at its first error, and the worker carries on without it.
    threading.excepthook = lambda failure: report("failed", failure.exc_value)
    try:
        rq.Worker([queue], connection=queue.connection).work()
    finally:
        report("failed", "the worker has ended")


KINDS = {"counter": run_counter, "queue": run_queue, "channel": run_channel, "celery": run_celery, "rq": run_rq}
KINDS[sys.argv[1]]()

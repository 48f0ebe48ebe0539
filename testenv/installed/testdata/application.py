"""An application for applications_test.go, which explains its variables and its reports.

The argument is counter, queue or celery.
"""

import itertools
import logging
import multiprocessing
import os
import signal
import sys
import threading
import time

import redis

URL = os.environ["REDIS_URL"]
PACE_SECONDS = float(os.environ["PACE_SECONDS"])
TIMEOUT_SECONDS = float(os.environ["TIMEOUT_SECONDS"])
OPTIONS = {"socket_timeout": TIMEOUT_SECONDS, "retry_on_timeout": True} if TIMEOUT_SECONDS else {}
# On a slow network a consumer is slower than its producer. An ever longer queue would then look like a pause.
ROOM = multiprocessing.Semaphore(3)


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


def start_producer(send):
    def produce(number):
        ROOM.acquire(timeout=1)  # A lost item never gives its room back.
        report("began", number)
        send(number)
        report("sent", number)

    threading.Thread(target=repeat, args=[produce], daemon=True).start()


def receive(number):
    report("received", number)
    ROOM.release()


def run_counter():
    client = redis.from_url(URL, **OPTIONS)

    def count(number):
        report("began", number)
        report("counted", client.incr("redis-py:counter"))

    repeat(count)


def run_queue():
    client = redis.from_url(URL, **OPTIONS)

    def consume(_):
        while True:
            receive(int(client.blpop("redis-py:queue")[1]))

    start_producer(lambda number: client.rpush("redis-py:queue", number))
    repeat(consume)


class Complaints(logging.Handler):
    """A worker tells of a broken connection only in its log."""

    def emit(self, record):
        report("failed", record.getMessage())


def run_celery():
    import celery.signals  # The others start faster without it.

    app = celery.Celery(broker=URL)
    app.conf.broker_transport_options = OPTIONS

    @app.task
    def job(number):
        receive(number)

    @celery.signals.worker_ready.connect
    def begin(**_):
        logging.getLogger("celery.worker.consumer.consumer").addHandler(Complaints(logging.WARNING))
        start_producer(job.delay)

    app.worker_main(["--quiet", "worker"])


{"counter": run_counter, "queue": run_queue, "celery": run_celery}[sys.argv[1]]()

"""Passes rising numbers from a producer to a consumer, with the library's default settings.

Arguments: queue, channel or celery; a database; the primary's name; and either the front port or all sentinels.
Each line on descriptor 3 is "sent N", "received N" or "failed MESSAGE". Celery takes over standard output.
"""

import logging
import os
import sys
import threading
import time

import redis.sentinel

PAUSE_SECONDS = 0.02

kind, database, primary_name, *addresses = sys.argv[1:]
by_sentinels = len(addresses) > 1
key = f"{kind}:{database}"


def report(event, detail):
    os.write(3, f"{event} {detail!r}\n".encode())


def start_producer(send):
    def produce():
        for number in range(1, sys.maxsize):
            try:
                send(number)
                report("sent", number)
            except Exception as error:
                report("failed", error)
            time.sleep(PAUSE_SECONDS)

    threading.Thread(target=produce, daemon=True).start()


def consume(numbers):
    """Begins again after an error, because redis-py cannot continue a broken subscription."""
    while True:
        try:
            for number in numbers():
                report("received", int(number))
        except Exception as error:
            report("failed", error)
            time.sleep(PAUSE_SECONDS)


def connect():
    if not by_sentinels:
        return redis.from_url(f"redis://{addresses[0]}/{database}")
    sentinels = redis.sentinel.Sentinel([address.split(":") for address in addresses])
    return sentinels.master_for(primary_name, db=database)


def run_queue():
    client = connect()
    start_producer(lambda number: client.rpush(key, number))
    consume(lambda: client.blpop(key)[1:])


def run_channel():
    client = connect()
    subscribed = threading.Event()

    def publish(number):
        subscribed.wait()
        client.publish(key, number)

    def messages():
        with client.pubsub() as subscription:
            subscription.subscribe(key)
            for item in subscription.listen():
                subscribed.set()
                if item["type"] == "message":
                    yield item["data"]

    start_producer(publish)
    consume(messages)


class LostBroker(logging.Handler):
    """A worker tells of a broken connection only in its log."""

    def emit(self, record):
        report("failed", record.getMessage())


def run_celery():
    import celery  # The other kinds start faster without it.

    scheme = "sentinel" if by_sentinels else "redis"
    app = celery.Celery(broker=";".join(f"{scheme}://{address}/{database}" for address in addresses))
    app.conf.broker_transport_options = {"master_name": primary_name}

    @app.task
    def receive(number):
        report("received", number)

    logging.getLogger("celery.worker.consumer.consumer").addHandler(LostBroker(logging.WARNING))
    start_producer(receive.delay)
    app.worker_main(["--quiet", "worker", "--pool", "solo"])


{"queue": run_queue, "channel": run_channel, "celery": run_celery}[kind]()

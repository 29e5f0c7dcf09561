"""A Zenoh peer. Liveliness tokens give the members, messages are publications, and a queryable serves its one value."""

import json
import os
import queue
import signal
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import zenoh

NAME, HOST = os.environ["NAME"], os.environ["HOST"]
STOP_SIGNALS = {signal.SIGTERM, signal.SIGINT}
VALUE = Path("value")
members = {}
subscribers = set()
writing = threading.Lock()


def configure():
    def number(setting):
        return int(os.environ[setting])

    config = {
        "mode": "peer",
        "listen": {"endpoints": [f"tcp/{HOST}:7447"]},
        "connect": {
            "endpoints": [f"tcp/{peer}:7447" for peer in os.environ["PEERS"].split()],
            "retry": {"period_init_ms": number("retryMs"), "period_max_ms": 4 * number("retryMs")},
        },
        "scouting": {"multicast": {"enabled": False}},
        "transport": {"link": {"tx": {"lease": number("leaseMs")}}},
    }
    return zenoh.Config.from_json5(json.dumps(config))


def on_token(sample):
    members[str(sample.key_expr).split("/")[-1]] = "alive" if sample.kind == zenoh.SampleKind.PUT else "dead"


def on_message(sample):
    for subscriber in list(subscribers):
        subscriber.put(bytes(sample.payload))


def on_query(query):
    query.reply(f"kv/{NAME}", VALUE.read_bytes())


class Api(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        if self.path == "/members":
            self.answer(200, json.dumps({"members": {**members, NAME: "alive"}}).encode())
        elif self.path == "/messages":
            self.stream()
        elif samples := [reply.ok for reply in session.get(self.path[1:], timeout=1) if reply.ok]:
            self.answer(200, bytes(samples[0].payload))
        else:
            self.answer(503, b"no reply")

    def do_POST(self):
        publisher.put(self.body())
        self.answer(200)

    def do_PUT(self):
        body = self.body()
        if self.path != f"/kv/{NAME}":
            return self.answer(405, b"not this member's key")
        with writing:
            Path("value.new").write_bytes(body)
            Path("value.new").replace(VALUE)
        self.answer(200)

    def body(self):
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionAbortedError
        return body

    def answer(self, status, body=b""):
        self.wfile.write(b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    def stream(self):
        messages = queue.SimpleQueue()
        subscribers.add(messages)
        try:
            self.wfile.write(b"HTTP/1.1 200 \r\nConnection: close\r\n\r\n")
            while True:
                self.wfile.write(messages.get() + b"\n")
        finally:
            subscribers.remove(messages)

    def handle(self):
        try:
            super().handle()
        except ConnectionError:
            pass  # A client may hang up at any time.


signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
VALUE.touch()
zenoh.init_log_from_env_or("info")
with zenoh.open(configure()) as session:
    publisher = session.declare_publisher(f"messages/{NAME}")
    declarations = [
        session.declare_subscriber("messages/*", on_message),
        session.declare_queryable(f"kv/{NAME}", on_query),
        session.liveliness().declare_subscriber("members/*", on_token, history=True),
        session.liveliness().declare_token(f"members/{NAME}"),
    ]
    ThreadingHTTPServer.request_queue_size = 128
    threading.Thread(target=ThreadingHTTPServer((HOST, 8080), Api).serve_forever, daemon=True).start()
    signal.sigwait(STOP_SIGNALS)

"""A Zenoh peer with the default scouting, for zenoh.mjs. It serves its peers and its publications over HTTP."""
import json
import queue
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import zenoh

zenoh.init_log_from_env_or("info")
session = zenoh.open(zenoh.Config.from_file("zenoh.json"))
delivered = queue.SimpleQueue()
subscriber = session.declare_subscriber("hearsay", lambda sample: delivered.put(sample.payload.to_bytes()))


class Handler(BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def do_POST(self):
        session.put("hearsay", self.rfile.read(int(self.headers["content-length"])))
        self.do_GET()

    def do_GET(self):
        self.send_response_only(200)
        self.end_headers()
        if self.path == "/view":
            self.wfile.write(json.dumps([str(zid) for zid in [session.zid(), *session.info.peers_zid()]]).encode())
        while self.path == "/deliveries":
            self.wfile.write(delivered.get() + b"\n")


ThreadingHTTPServer((sys.argv[1], 8080), Handler).serve_forever()

"""What surrounds the swarm: a visitor, a receiver of alerts, and a name server."""

import contextlib
import http.client
import itertools
import json
import socketserver
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from hosts import SWITCH


def note(text):
    """Adds to the timeline."""
    print(f"{time.strftime('%T', time.gmtime())} {text}\n", end="", flush=True)


def background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def get(address, path="/"):
    try:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=5)) as connection:
            connection.request("GET", path, headers={"Host": "site.internal"})
            response = connection.getresponse()
            return response.status, response.read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
        return type(error).__name__, ""


class Visitor:
    """Requests the site every second, at each host in turn that is on and not cut off."""

    def __init__(self, hosts):
        self.served_at = self.failed_at = time.monotonic()
        self.failures = 0
        self.statuses = {}
        background(self.visit, hosts)

    def visit(self, hosts):
        for turn in itertools.count():
            reachable = [host for host in hosts if host.state in ("up", "stalled", "broken")]
            background(self.request, reachable[turn % len(reachable)] if reachable else None)
            time.sleep(1)

    def request(self, host):
        name, status = (host.name, get(host.address)[0]) if host else ("no host", "failure")
        if status == 200:
            self.served_at = time.monotonic()
        else:
            self.failed_at = time.monotonic()
            self.failures += 1
        if self.statuses.get(name) != status:
            note(f"site at {name}: {status}")
        self.statuses[name] = status


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        for alert in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["data"].get("Alerts") or []:
            note(f"alert {'ends' if alert['EndedAt'] else 'opens'}: {json.dumps(alert)}")
            self.server.alerts[alert["Key"]] = alert
        self.send_response_only(204)
        self.end_headers()


class Receiver(ThreadingHTTPServer):
    url = f"http://{SWITCH}:8080/"

    def __init__(self):
        super().__init__((SWITCH, 8080), Webhook)
        self.alerts = {}
        background(self.serve_forever)

    def open_alerts(self):
        return sorted(key for key, alert in self.alerts.copy().items() if not alert["EndedAt"])


def serve_names():
    """Answers that no name exists. Without a name server, each host would have an alert from the start."""

    def answer(request, sender, _server):
        query, socket = request
        socket.sendto(query[:2] + b"\x81\x83" + query[4:], sender)

    background(socketserver.UDPServer((SWITCH, 53), answer).serve_forever)
    Path("/etc/resolv.conf").write_text(f"nameserver {SWITCH}\n")

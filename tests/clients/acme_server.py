"""Runs pebble behind a server that adds what its version lacks: renewal information and a rate limit. It ends with its input.

    acme_server.py DIRECTORY OWN_ADDRESS [--dns ADDRESS] [--eab] NAME=ADDRESS...

With --eab, accounts need the key `kid`, which is in the file `eab`. The file `events` gets a line for each account, order and so on. The
first order for a name that begins with "limited" is refused for some seconds. These files have an effect:

    hold         the next finalization gets no answer
    renew        as many certificates as it says are due
    down         every answer is 503
    deactivate   the account of the next request is deactivated
"""

import argparse
import base64
import http.client
import http.server
import json
import os
import ssl
import subprocess
import sys
import threading
import time

parser = argparse.ArgumentParser()
parser.add_argument("directory")
parser.add_argument("own")
parser.add_argument("records", nargs="*")
parser.add_argument("--dns")
parser.add_argument("--eab", action="store_true")
given = parser.parse_args()
own = given.own
os.chdir(given.directory)
LIMIT_SECONDS = 8
limited_until, due, deactivated = None, set(), set()


def call(port, method, path, body=None, headers={}):
    local = ssl._create_unverified_context()
    peer = http.client.HTTPConnection("127.0.0.1", port) if port == 8055 else http.client.HTTPSConnection("127.0.0.1", port, context=local)
    peer.request(method, path, body, headers)
    answer = peer.getresponse()
    return answer.status, answer.getheaders(), answer.read()


def when_up(*arguments):
    while True:
        try:
            return call(*arguments)
        except OSError:
            time.sleep(0.05)


def note(line):
    with open("events", "a") as events:
        events.write(line + "\n")


def takes(file):
    try:
        os.remove(file)
        return True
    except FileNotFoundError:
        return False


def part(body, name):
    return json.loads(base64.urlsafe_b64decode(json.loads(body)[name] + "==") or "{}") if body else {}


class Front(http.server.BaseHTTPRequestHandler):
    def answer(self, status, headers, body):
        self.send_response(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def renewal(self):
        if os.path.exists("renew") and len(due) < int(open("renew").read()):
            due.add(self.path)
        start = time.time() + (-7200 if self.path in due else 86400)
        start, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at)) for at in (start, start + 3600))
        self.answer(200, [("Retry-After", "21600")], json.dumps({"suggestedWindow": {"start": start, "end": end}}).encode())

    def do_GET(self):
        global limited_until
        if self.path.startswith("/renewal/"):
            return self.renewal()
        body, added = self.rfile.read(int(self.headers.get("Content-Length", 0))), {}
        account = part(body, "protected").get("kid")
        if account and takes("deactivate"):
            deactivated.add(account)
        if os.path.exists("down"):
            return self.answer(503, [], b"")
        elif account in deactivated:
            problem = {"type": "urn:ietf:params:acme:error:unauthorized", "detail": "the account is deactivated"}
            return self.answer(403, [], json.dumps(problem).encode())
        elif self.path.endswith("/dir"):
            self.path, added = "/dir", {"renewalInfo": f"https://{own}:14443/renewal"}
        elif self.path == "/sign-me-up":
            note("account")
        elif self.path.startswith("/my-account/"):
            note(f"contact {' '.join(part(body, 'payload')['contact'])}")
        elif self.path == "/order-plz":
            order = part(body, "payload")
            name, added = order["identifiers"][0]["value"], {"replaces": order["replaces"]} if order.get("replaces") else {}
            if name.startswith("limited") and time.time() < (limited_until := limited_until or time.time() + LIMIT_SECONDS):
                note(f"refused {name}")
                problem = {"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many certificates"}
                return self.answer(429, [("Retry-After", LIMIT_SECONDS + 1)], json.dumps(problem).encode())
            note(f"{'renewal' if added else 'order'} {name}")
        status, headers, body = call(14000, self.command, self.path, body, dict(self.headers))
        if self.path.startswith("/finalize") and takes("hold"):
            note("held")
            threading.Event().wait()
        self.answer(status, headers, json.dumps(json.loads(body) | added).encode() if added else body)

    do_POST = do_HEAD = do_GET

    def log_message(self, *_):
        pass


new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
for command in (
    f"{new} -subj /CN=root -keyout ca.key -out ca.pem",
    f"{new} -subj /CN=acme -keyout key.pem -out cert.pem -CA ca.pem -CAkey ca.key -addext subjectAltName=IP:{own} -addext basicConstraints=CA:FALSE",
):
    subprocess.run(command.split(), check=True, stderr=subprocess.DEVNULL)
ports = {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80, "tlsPort": 443}
key = base64.urlsafe_b64encode(os.urandom(32)).decode().rstrip("=")
with open("eab", "w") as file:
    print(key, file=file)
binding = {"externalAccountBindingRequired": given.eab, "externalAccountMACKeys": {"kid": key}}
with open("pebble.json", "w") as settings:
    json.dump({"pebble": ports | binding | {"certificate": "cert.pem", "privateKey": "key.pem"}}, settings)
quiet = {"stdout": subprocess.DEVNULL, "env": os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"}}
children = [
    subprocess.Popen(["pebble-challtestsrv", "-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="], **quiet),
    subprocess.Popen(["pebble", "-config", "pebble.json", "-dnsserver", f"{given.dns}:53" if given.dns else "127.0.0.1:8053"], **quiet),
]
try:
    for name, address in (record.split("=") for record in given.records):
        when_up(8055, "POST", "/add-a", json.dumps({"host": name, "addresses": [address]}))
    when_up(14000, "GET", "/dir")
    with open("issuer.pem", "wb") as issuer:
        issuer.write(when_up(15000, "GET", "/roots/0")[2])
    server, tls = http.server.ThreadingHTTPServer((own, 14443), Front), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("cert.pem", "key.pem")
    server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    note("ready")
    sys.stdin.read()
finally:
    for child in children:
        child.kill()

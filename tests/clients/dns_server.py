"""Runs Knot as the two name servers of example.com, and HTTP endpoints that write to the zone. It ends with its input.

    dns_server.py DIRECTORY PRIMARY_ADDRESS SECONDARY_ADDRESS

The secondary is not notified, so it lags by up to two seconds. The file `secret` has the TSIG key `skep`, which is also the token of a mock
of Cloudflare's API at :8080/v4 and the password of a hook at :8080/hook. A line of input asks for the zone's TXT records, as JSON.
"""

import base64
import http.server
import json
import os
import subprocess
import sys
import threading
import time
import urllib.parse

directory, primary, secondary = sys.argv[1:]
os.chdir(directory)
SECRET = base64.b64encode(os.urandom(32)).decode()
ZONE = f"""$TTL 1
@ SOA ns1 hostmaster 1 2 2 3600 1
@ NS ns1
@ NS ns2
ns1 A {primary}
ns2 A {secondary}
_acme-challenge TXT foreign
_acme-challenge.nas.home CNAME nas.delegated
*.cloud CNAME ns1
"""
ROLES = {
    primary: ("acl: [update, transfer]\n    file: example.zone", secondary),
    secondary: ("master: other", primary),
}
lock, created = threading.Lock(), {}


def knotc(*words, server=primary):
    return subprocess.run(["knotc", "-s", f"{server}/knot.sock", *words], capture_output=True, text=True).stdout


def edit(action, name, value):
    with lock:
        knotc("zone-begin", "example.com")
        knotc(action, "example.com", name, *["1"] * (action == "zone-set"), "TXT", value)
        knotc("zone-commit", "example.com")


class Providers(http.server.BaseHTTPRequestHandler):
    def answer(self, status, result=None, error=None):
        errors = [{"code": error[0], "message": error[1]}] if error else []
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps({"success": not error, "errors": errors, "messages": [], "result": result}).encode())

    def hook(self, action, body):
        if self.headers["Authorization"] != "Basic " + base64.b64encode(f"skep:{SECRET}".encode()).decode():
            return self.answer(401)
        edit({"present": "zone-set", "cleanup": "zone-unset"}[action], body["fqdn"], body["value"])
        self.answer(200)

    def cloudflare(self, path, query, body):
        if self.headers["Authorization"] != f"Bearer {SECRET}":
            return self.answer(403, error=(9109, "Invalid access token"))
        match self.command, path:
            case "GET", ["zones"]:
                self.answer(200, [{"id": "z1", "name": "example.com"}] * (query["name"] == "example.com"))
            case "GET", ["zones", "z1", "dns_records"]:
                self.answer(200, [it for it in created.values() if (it["type"], it["name"]) == (query["type"], query["name.exact"])])
            case "POST", ["zones", "z1", "dns_records"] if body["ttl"] >= 60 and body["content"].startswith('"'):
                record = body | {"id": os.urandom(16).hex()}
                created[record["id"]] = record
                edit("zone-set", body["name"] + ".", body["content"])
                self.answer(200, record)
            case "DELETE", ["zones", "z1", "dns_records", key] if key in created:
                record = created.pop(key)
                edit("zone-unset", record["name"] + ".", record["content"])
                self.answer(200, {"id": key})
            case _:
                self.answer(400, error=(7003, "no such call"))

    def do_GET(self):
        url, body = urllib.parse.urlsplit(self.path), json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
        api, *path = url.path.split("/")[1:]
        self.hook(*path, body) if api == "hook" else self.cloudflare(path, dict(urllib.parse.parse_qsl(url.query)), body)

    do_POST = do_DELETE = do_GET

    def log_message(self, *_):
        pass


subprocess.run(["ip", "address", "add", f"{secondary}/32", "dev", "lo"], check=True)
children = []
try:
    for address, (role, other) in ROLES.items():
        own = os.path.abspath(address)
        os.mkdir(own)
        with open(f"{own}/example.zone", "w") as zone:
            zone.write(ZONE)
        with open(f"{own}/knot.conf", "w") as settings:
            settings.write(f"""server:
    rundir: {own}
    listen: {address}@53
database:
    storage: {own}
log:
  - target: stderr
    any: warning
key:
  - id: skep
    algorithm: hmac-sha256
    secret: {SECRET}
remote:
  - id: other
    address: {other}
acl:
  - id: update
    key: skep
    action: update
    update-type: TXT
  - id: transfer
    address: [{primary}, {secondary}]
    action: transfer
zone:
  - domain: example.com
    storage: {own}
    {role}
""")
        children.append(subprocess.Popen(["knotd", "-c", f"{own}/knot.conf"], stdout=subprocess.DEVNULL))
        while "SOA" not in knotc("zone-read", "example.com", server=address):
            assert children[-1].poll() is None
            time.sleep(0.05)
    with open("secret", "w") as secret:
        print(SECRET, file=secret)
    threading.Thread(target=http.server.HTTPServer((primary, 8080), Providers).serve_forever, daemon=True).start()
    for _ in sys.stdin:
        rows = (line.split() for line in knotc("zone-read", "example.com").splitlines())
        print(json.dumps(sorted(f"{row[1]} {row[4]}" for row in rows if row[3] == "TXT")), flush=True)
finally:
    for child in children:
        child.kill()

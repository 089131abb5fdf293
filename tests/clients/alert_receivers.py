"""Receivers of alerts for tests/e2e/tests/alerts.rs: alert_receivers.py ADDRESS DIRECTORY

It serves HTTPS on port 8443, SMTP with STARTTLS on 587 and SMTP over TLS on 465, with the certificate in the directory.
Each message that it accepts becomes a line of JSON on standard output. Others' libraries check signatures and read mail.
"""

import email
import email.policy
import json
import ssl
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult
from standardwebhooks import Webhook, WebhookVerificationError

address, directory = sys.argv[1], Path(sys.argv[2])


def record(receiver, **fields):
    sys.stdout.write(json.dumps({"receiver": receiver, **fields}) + "\n")
    sys.stdout.flush()


class Hooks(BaseHTTPRequestHandler):
    """The path is /RECEIVER/TOKEN. A file RECEIVER.secret has its secret, and RECEIVER.down makes it fail."""

    def do_POST(self):
        receiver = self.path.split("/")[1]
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        secret, status = directory / f"{receiver}.secret", 200
        try:
            if (directory / f"{receiver}.down").exists():
                status = 503
            elif secret.exists():
                record(receiver, body=Webhook(secret.read_text().strip()).verify(body, dict(self.headers)))
            else:
                record(receiver, body=json.loads(body or "null"))
        except WebhookVerificationError:
            status = 401
        self.send_response(status)
        self.end_headers()
        self.wfile.write(self.path.encode())

    do_GET = do_POST

    def log_message(self, *_):
        pass


class Inbox:
    def __init__(self, receiver):
        self.receiver = receiver

    async def handle_DATA(self, _server, session, envelope):
        if not session.authenticated:
            return "530 log in first"
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        record(self.receiver, to=envelope.rcpt_tos, headers=dict(mail.items()), text=mail.get_content())
        return "250 OK"


def log_in(_server, _session, _envelope, _mechanism, login):
    return AuthResult(success=(login.login, login.password) == (b"ann@example.com", b"hidden/1"), handled=False)


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(directory / "certificate.pem", directory / "key.pem")
mail = {"hostname": address, "server_hostname": "mail", "authenticator": log_in, "ready_timeout": 60}
Controller(Inbox("starttls"), port=587, tls_context=tls, require_starttls=True, **mail).start()
Controller(Inbox("smtps"), port=465, ssl_context=tls, auth_require_tls=False, **mail).start()
hooks = ThreadingHTTPServer((address, 8443), Hooks)
hooks.socket = tls.wrap_socket(hooks.socket, server_side=True)
record("ready")
hooks.serve_forever()

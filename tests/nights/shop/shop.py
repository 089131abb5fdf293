"""shop.py worker, or shop.py web exits|stays: what it does when its first connection fails."""

import os
import signal
import sys
import time
from socketserver import StreamRequestHandler, ThreadingTCPServer

import psycopg2

pool = []


def execute(statement):
    try:
        with pool.pop() if pool else psycopg2.connect(host="db", user="postgres", connect_timeout=5, tcp_user_timeout=5000) as connection:
            connection.cursor().execute(statement)
        pool.append(connection)
        return True
    except psycopg2.Error as error:
        print(error, flush=True)
        pool.clear()
        return False


class Page(StreamRequestHandler):
    def handle(self):
        while self.rfile.readline().strip():
            pass
        # Rows are large, so that a full disk is soon felt.
        status = 200 if connected and execute("insert into visits values (repeat('x', 1900))") else 500
        self.wfile.write(b"HTTP/1.0 %d -\r\nContent-Length: 0\r\n\r\n" % status)


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
while sys.argv[1] == "worker":
    execute("select count(*) from visits")
    time.sleep(5)
connected = execute("select pg_advisory_xact_lock(1); create table if not exists visits (note text)")
if not connected and sys.argv[2] == "exits":
    sys.exit(1)
ThreadingTCPServer(("", 8000), Page).serve_forever()

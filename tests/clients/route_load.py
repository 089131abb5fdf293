"""Sends requests to a route until its input ends, then prints the counts as JSON.

    route_load.py ROOT NAME ADDRESS...

Each address gets GETs and POSTs on a kept connection, GETs on new ones, and messages on an upgraded one. A line of input asks for the
counts so far. If it is a number, that percentage of the requests makes skep/whoami call http://db from then on.
"""

import collections
import json
import os
import random
import socket
import ssl
import sys
import threading
import time

root, name, *addresses = sys.argv[1:]
tls = ssl.create_default_context(cafile=root)
pause = float(os.environ.get("SKEP_TEST_PAUSE", "0.02"))
done, statuses, failures, closed = threading.Event(), collections.Counter(), [], []
GET = f"GET / HTTP/1.1\r\nHost: {name}\r\n\r\n".encode()
POST = f"POST / HTTP/1.1\r\nHost: {name}\r\nContent-Length: 2000\r\n\r\n{'x' * 2000}".encode()
CALL = f"GET /call?url=http://db/ HTTP/1.1\r\nHost: {name}\r\n\r\n".encode()
calls = 0
UPGRADE = f"GET /echo HTTP/1.1\r\nHost: {name}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n".encode()


def connect(address):
    plain = socket.create_connection((address, 443), timeout=60)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return tls.wrap_socket(plain, server_hostname=name).makefile("rwb")


def ask(stream, request):
    stream.write(CALL if request is not UPGRADE and random.randrange(100) < calls else request)
    stream.flush()
    status, head = stream.readline().split()[1].decode(), {}
    while line := stream.readline().strip():
        key, value = line.lower().split(b":", 1)
        head[key] = value.strip()
    stream.read(int(head.get(b"content-length", 0)))
    statuses[status] += 1
    return head.get(b"connection") != b"close"


def kept(address):
    stream = connect(address)
    while not done.wait(pause) and ask(stream, GET) and ask(stream, POST):
        pass


def fresh(address):
    ask(connect(address), GET)
    done.wait(0.05)


def upgraded(address):
    """Notes each container that has closed a connection."""
    stream = connect(address)
    ask(stream, UPGRADE)
    container = stream.readline().split()[1].decode()
    try:
        while not done.wait(0.05):
            stream.write(b"ping\n")
            stream.flush()
            while (line := stream.readline()) != b"ping\n":
                if not line:
                    raise ConnectionResetError
    except OSError:
        closed.append(container)


def repeat(client, address):
    while not done.is_set():
        try:
            client(address)
        except (OSError, IndexError) as error:
            failures.append(f"{client.__name__} to {address}: {error!r}")
            time.sleep(0.1)


def report():
    print(json.dumps({"statuses": dict(statuses), "failures": failures[:20], "closed": closed}), flush=True)


threads = [threading.Thread(target=repeat, args=(client, address)) for client in (kept, fresh, upgraded) for address in addresses]
for thread in threads:
    thread.start()
for line in sys.stdin:
    calls = int(line.strip() or calls)
    report()
done.set()
for thread in threads:
    thread.join()
report()

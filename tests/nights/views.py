"""Skep's views of the stack. Each returns whether it shows trouble, and the evidence."""

import contextlib
import http.client
import json
import socket

from hosts import Failure
from outside import get, note


def doctor(host):
    done = host.ask("doctor", "--strict")
    return {0: False, 1: True}.get(done.returncode) if done.stdout else None, done.stdout + done.stderr


def why(host):
    answer = json.loads(host.ask("why", "--format", "json", "shop").stdout)
    return answer["State"] != "ok", f"{answer['State']}: {answer['Reason']}"


def stack_ls(host):
    status = json.loads(host.ask("stack", "ls", "--format", "json").stdout)["Status"]
    return status != "deployed", status


def metric(host):
    status, text = get(f"{host.address}:9323", "/metrics")
    lines = [line for line in text.splitlines() if line.startswith("skep_service_problem{")]
    return (bool(lines), lines) if status == 200 else (None, status)


def overview(host):
    with contextlib.closing(http.client.HTTPConnection("skep")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(20)
        connection.sock.connect(f"/proc/{host.init()}/root/run/skep/skep.sock")
        connection.request("GET", "/overview")
        services = json.loads(connection.getresponse().readline())["Services"].values()
    states = {service["Name"]: service["State"] for service in services if not service.get("Job")}
    return any(state != "ok" for state in states.values()), states


def disagreeing(host, receiver, trouble):
    """The names of the views that say otherwise, or give no answer."""
    alerts = receiver.open_alerts()
    answers = {"alerts": (bool(alerts), alerts)}
    for view in (why, stack_ls, metric, overview, doctor):
        try:
            answers[view.__name__] = view(host)
        except (Failure, OSError, ValueError, KeyError, http.client.HTTPException) as error:
            answers[view.__name__] = None, repr(error)
    note(f"trouble according to {host.name}:" + "".join(f"\n    {name}: {answer}" for name, answer in answers.items()))
    return [name for name, (shown, _) in answers.items() if shown != trouble]

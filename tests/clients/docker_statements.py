"""Runs statements with Docker's Python library (PyPI: docker) against a Skep node.

Usage: docker_statements.py SOCKET
Each line of the input is a statement, and is answered by a line of JSON: the error's text, or "" if there was none.
"""

import json
import sys

import docker

client = docker.DockerClient("unix://" + sys.argv[1])


def create(name, image="busybox", args=("sleep", "600"), labels=None, **options):
    """Creates a service in the stack that its name begins with."""
    labels = {"com.docker.stack.namespace": name.split("_")[0], **(labels or {})}
    client.services.create(image, name=name, args=list(args), labels=labels, **options)


NAMES = {"client": client, "create": create, "service": client.services.get, "types": docker.types}

for statement in sys.stdin:
    try:
        exec(statement, NAMES)
        print(json.dumps(""), flush=True)
    except docker.errors.APIError as error:
        print(json.dumps(f"{error.status_code}: {error.explanation}"), flush=True)

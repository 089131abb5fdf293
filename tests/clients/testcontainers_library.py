"""Uses Testcontainers as a project's tests would. Takes a directory for the compose file, and needs the image busybox."""

import pathlib
import sys
import urllib.request

from testcontainers.compose import DockerCompose
from testcontainers.core.container import DockerContainer
from testcontainers.core.wait_strategies import HttpWaitStrategy

PROJECT = """
services:
  slow:
    image: busybox
    command: sh -c 'sleep 1; echo ready | busybox tee /state; exec sleep 600'
    healthcheck: {test: [CMD, cat, /state], interval: 100ms, retries: 600}
    stop_signal: SIGKILL
  web:
    image: skep/whoami
    ports: ["80"]
"""


def page(host, port):
    with urllib.request.urlopen(f"http://{host}:{port}/", timeout=60) as answer:
        return answer.read().decode()


directory = pathlib.Path(sys.argv[1])
directory.mkdir()
(directory / "compose.yaml").write_text(PROJECT)

with DockerCompose(directory, wait=True) as project:
    # The containers must be healthy when they are handed over.
    assert project.exec_in_container(["cat", "/state"], "slow")[0] == "ready\n"
    assert "ready" in project.get_logs("slow")[0]
    assert "Hostname" in page(*project.get_service_host_and_port("web", 80))
assert project.get_containers(include_all=True) == []

with DockerContainer("skep/whoami").with_exposed_ports(80).waiting_for(HttpWaitStrategy(80)) as web:
    assert "Hostname" in page(web.get_container_host_ip(), web.get_exposed_port(80))

print("passed")

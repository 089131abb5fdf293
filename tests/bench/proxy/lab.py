"""The files and processes of one measurement."""

import contextlib
import os
import signal
import socket
import subprocess
import time
from pathlib import Path

TASK_PORT = 8080
CPUS = sorted(os.sched_getaffinity(0))


class Lab(contextlib.ExitStack):
    """Ends the processes that it has started."""

    def __init__(self, directory, options):
        super().__init__()
        self.directory, self.options = directory, options
        self.chain, self.key = directory / "chain.pem", directory / "key.pem"
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
            + ["-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost"]
            + ["-out", self.chain, "-keyout", self.key],
            check=True,
            capture_output=True,
        )
        self.write("1m", "x" * 2**20)

    def write(self, name, text):
        path = self.directory / name
        path.write_text(text)
        return path

    def start(self, command, measured=False, **more):
        """The measured process gets the last CPU, and all others share the rest."""
        cpus = CPUS[-1:] if measured else CPUS[:-1] or CPUS
        home = str(self.directory)
        variables = {**os.environ, "GOMAXPROCS": "1", "HOME": home, "XDG_DATA_HOME": home, "XDG_CONFIG_HOME": home}
        with open(self.directory / "log", "a") as log:
            process = subprocess.Popen(
                ["taskset", "-c", ",".join(map(str, cpus)), *map(str, command)],
                **{"stdout": log, "stderr": log, "text": True, "env": variables, "start_new_session": True, **more},
            )
        self.callback(kill, process)
        return process

    def output(self, command):
        return self.start(command, stdout=subprocess.PIPE).communicate()[0]

    def nginx(self, name, http, measured=False):
        kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        paths = "".join(f"{kind}_temp_path {self.directory}/{name}-{kind};" for kind in kinds)
        text = f"""daemon off; user root; worker_processes 1; pid {self.directory}/{name}.pid;
            events {{ worker_connections 16000; }}
            http {{ access_log off; keepalive_requests 100000000; {paths} {http} }}"""
        return self.start(["nginx", "-e", "stderr", "-c", self.write(f"{name}.conf", text)], measured)

    def task(self, address):
        server = f"""sendfile on; open_file_cache max=10; server {{ listen {address}:{TASK_PORT} backlog=4096;
            root {self.directory}; location = /1k {{ return 200 {"x" * 1024}; }} }}"""
        process = self.nginx(f"task-{address}", server)
        self.wait(f"the task {address} listens", lambda: socket.create_connection((address, TASK_PORT)).close() or 1)
        return process

    def wait(self, what, condition):
        deadline = time.monotonic() + 180
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError):
                if condition():
                    return
            time.sleep(0.05)
        raise SystemExit(f"waited in vain until {what}\n{(self.directory / 'log').read_text()[-2000:]}")


def kill(process):
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def family(pid):
    """A process and its children."""
    return [pid, *map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())]


def cpu_seconds(pid):
    """In user space and in the kernel, of all threads."""
    files = [file for one in family(pid) for file in Path(f"/proc/{one}/task").glob("*/schedstat")]
    return sum(int(file.read_text().split()[0]) for file in files) / 1e9


def resident_mib(pid):
    lines = [line for one in family(pid) for line in Path(f"/proc/{one}/status").read_text().splitlines()]
    return sum(int(line.split()[1]) for line in lines if line.startswith("VmRSS:")) / 1024

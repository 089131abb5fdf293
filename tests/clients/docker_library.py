"""Everyday calls of Docker's Python library (PyPI: docker) against a Skep node.

Usage: docker_library.py SOCKET
The node manages a swarm and has the image `busybox`. Prints a line for each call, and how many did what was expected.
"""

import io
import ipaddress
import sys
import tarfile
import threading
import time

import docker

CALLS = []


def call(test):
    """Registers a call under the name of its function."""
    CALLS.append(test)
    return test


def until(done, what):
    """Waits until `done` returns something true, and returns that."""
    for _ in range(150):
        found = done()
        if found:
            return found
        time.sleep(0.1)
    raise AssertionError(f"not in time: {what}")


def running(service, count=1):
    """Waits until this many tasks of a service run, and returns them."""
    tasks = lambda: [task for task in service.tasks() if task["Status"]["State"] == "running"]
    return until(lambda: len(tasks()) == count and tasks(), f"{count} tasks of {service.name}")


@call
def ping(client):
    assert client.ping() is True


@call
def version(client):
    assert client.version()["ApiVersion"] == "1.51"


@call
def info(client):
    assert client.info()["Swarm"]["ControlAvailable"] is True


@call
def run_returns_the_output(client):
    assert client.containers.run("busybox", ["echo", "hi"], remove=True) == b"hi\n"


@call
def run_raises_when_the_program_fails(client):
    try:
        client.containers.run("busybox", ["sh", "-c", "echo no >&2; exit 3"], remove=True)
    except docker.errors.ContainerError as error:
        assert error.exit_status == 3 and b"no" in error.stderr
    else:
        raise AssertionError("no error")


@call
def run_with_variables_labels_and_limits(client):
    container = client.containers.run(
        "busybox", ["sh", "-c", "echo $A; id -u; pwd; exec sleep 100"], name="limits", detach=True, environment={"A": "1"},
        labels={"tier": "back"}, mem_limit="64m", user="7", working_dir="/tmp", hostname="box",
    )
    until(lambda: container.logs() == b"1\n7\n/tmp\n", "the output")
    assert container.attrs["Config"]["Hostname"] == "box"
    assert client.containers.list(filters={"label": "tier=back"}) == [container]
    container.remove(force=True)


@call
def exec_run(client):
    container = client.containers.run("busybox", ["sleep", "100"], name="work", detach=True)
    assert container.exec_run(["echo", "hi"]) == (0, b"hi\n")
    code, (out, err) = container.exec_run("sh -c 'echo a; echo b >&2; exit 4'", demux=True)
    assert (code, out, err) == (4, b"a\n", b"b\n")
    assert b"".join(container.exec_run("echo streamed", stream=True).output) == b"streamed\n"


@call
def files_are_copied(client):
    container = client.containers.get("work")
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        entry = tarfile.TarInfo("note")
        entry.size = 5
        archive.addfile(entry, io.BytesIO(b"hello"))
    assert container.put_archive("/tmp", packed.getvalue())
    pieces, stat = container.get_archive("/tmp/note")
    assert (stat["name"], stat["size"]) == ("note", 5)
    assert tarfile.open(fileobj=io.BytesIO(b"".join(pieces))).extractfile("note").read() == b"hello"
    assert {"Path": "/tmp/note", "Kind": 1} in container.diff()
    assert "tmp/note" in tarfile.open(fileobj=io.BytesIO(b"".join(container.export()))).getnames()


@call
def stats_and_limits(client):
    container = client.containers.get("work")
    assert container.update(mem_limit="64m", memswap_limit="64m")["Warnings"] == []
    stats = container.stats(stream=False)
    assert stats["memory_stats"]["limit"] == 64 << 20 and stats["precpu_stats"]["system_cpu_usage"] > 0
    assert next(container.stats(decode=True))["pids_stats"]["current"] == 1


@call
def disk_usage(client):
    usage = client.df()
    assert usage["LayersSize"] > 0 and any(one["SizeRw"] > 0 for one in usage["Containers"]), usage


@call
def exec_of_a_missing_program(client):
    code, output = client.containers.get("work").exec_run("nope")
    assert code == 127 and b"executable file not found" in output


@call
def exec_with_a_socket(client):
    made = client.api.exec_create("work", ["cat"], stdin=True)
    socket = client.api.exec_start(made["Id"], socket=True)
    socket._sock.sendall(b"typed\n")
    assert b"typed\n" in socket._sock.recv(100)
    socket.close()


@call
def container_states(client):
    container = client.containers.get("work")
    container.stop(timeout=0)
    assert container.wait()["StatusCode"] == 137
    container.reload()
    assert container.status == "exited"
    container.start()
    container.restart(timeout=0)
    container.kill()
    until(lambda: container.reload() or container.status == "exited", "its end")
    assert container in client.containers.list(all=True) and container not in client.containers.list()
    container.remove()


@call
def a_missing_container(client):
    try:
        client.containers.get("nobody")
    except docker.errors.NotFound as error:
        assert "No such container: nobody" in error.explanation
    else:
        raise AssertionError("no error")


@call
def logs_follow_and_have_times(client):
    container = client.containers.run("busybox", ["sh", "-c", "for n in 1 2 3; do echo $n; sleep 0.1; done"], detach=True)
    assert b"".join(container.logs(stream=True, follow=True)) == b"1\n2\n3\n"
    assert container.logs(tail=1) == b"3\n"
    stamp, text = container.logs(timestamps=True, tail=1).split(b" ")
    assert stamp.startswith(b"20") and stamp.endswith(b"Z") and text == b"3\n"
    container.remove()


@call
def attach(client):
    container = client.containers.create("busybox", ["cat"], stdin_open=True)
    socket = container.attach_socket(params={"stdin": 1, "stdout": 1, "stream": 1})
    container.start()
    socket._sock.sendall(b"typed\n")
    assert b"typed\n" in socket._sock.recv(100)
    socket.close()
    container.remove(force=True)


@call
def events_of_a_container(client):
    seen = []

    def watch():
        for event in client.events(decode=True, filters={"type": "container"}):
            seen.append((event["status"], event["from"]))
            if event["Action"] == "destroy":
                return

    watching = threading.Thread(target=watch)
    watching.start()
    time.sleep(0.3)
    client.containers.run("busybox", ["true"], remove=True)
    watching.join(30)
    words = [status for status, image in seen if image == "busybox"]
    assert [word for word in ("create", "start", "die", "destroy") if word in words] == ["create", "start", "die", "destroy"], seen


@call
def past_events(client):
    until_now = int(time.time()) + 1
    events = list(client.events(until=until_now, decode=True, filters={"event": "start"}))
    assert events and all(event["Action"] == "start" for event in events)


@call
def images(client):
    image = client.images.get("busybox")
    assert image.tag("copy", tag="1") and "copy:1" in client.images.get("copy:1").tags
    assert [found.id for found in client.images.list("copy")] == [image.id]
    client.images.remove("copy:1")
    assert client.images.list("copy") == []


@call
def images_are_saved_and_loaded(client):
    archive = b"".join(client.images.get("busybox").save(named=True))
    assert "manifest.json" in tarfile.open(fileobj=io.BytesIO(archive)).getnames()
    assert client.images.load(archive)[0].id == client.images.get("busybox").id


@call
def a_missing_image(client):
    try:
        client.images.get("nothing:1")
    except docker.errors.ImageNotFound:
        return
    raise AssertionError("no error")


@call
def volumes(client):
    volume = client.volumes.create("data", labels={"a": "b"})
    client.containers.run("busybox", ["sh", "-c", "echo kept >/d/f"], volumes={"data": {"bind": "/d", "mode": "rw"}}, remove=True)
    read = client.containers.run("busybox", ["cat", "/d/f"], volumes=["data:/d:ro"], remove=True)
    assert read == b"kept\n" and client.volumes.list(filters={"label": "a=b"}) == [volume]
    volume.remove()


@call
def anonymous_volumes_are_pruned(client):
    client.volumes.create()
    assert len(client.volumes.prune()["VolumesDeleted"]) >= 1


@call
def networks(client):
    network = client.networks.create("net", driver="overlay", attachable=True, labels={"a": "b"})
    assert client.networks.list(names=["net"]) == [network] and network.attrs["Attachable"]


@call
def network_with_a_subnet(client):
    pool = docker.types.IPAMPool(subnet="10.99.0.0/24", gateway="10.99.0.1")
    network = client.networks.create("own", driver="overlay", ipam=docker.types.IPAMConfig(pool_configs=[pool]))
    network.reload()
    assert network.attrs["IPAM"]["Config"][0]["Subnet"] == "10.99.0.0/24"
    network.remove()


@call
def secrets(client):
    secret = client.secrets.create(name="key", data=b"s3cret", labels={"a": "b"})
    assert client.secrets.get(secret.id).name == "key" and "Data" not in client.secrets.get("key").attrs["Spec"]


@call
def configs(client):
    config = client.configs.create(name="site", data=b"port = 80")
    assert client.configs.get(config.id).name == "site"


@call
def service_with_everything(client):
    secret, config = client.secrets.get("key"), client.configs.get("site")
    client.services.create(
        "busybox", command=["sh", "-c", "cat /run/secrets/key /site; echo ,$A; exec sleep 1000"], name="web", env=["A=1"],
        networks=["net"], mode=docker.types.ServiceMode("replicated", replicas=2), labels={"app": "web"},
        container_labels={"x": "y"}, secrets=[docker.types.SecretReference(secret.id, "key")],
        configs=[docker.types.ConfigReference(config.id, "site", filename="/site")],
        endpoint_spec=docker.types.EndpointSpec(ports={8099: 80}),
        healthcheck=docker.types.Healthcheck(test=["CMD", "true"], interval=1_000_000_000),
        resources=docker.types.Resources(mem_limit=64 << 20), stop_grace_period=1_000_000_000,
        restart_policy=docker.types.RestartPolicy("any", delay=1), update_config=docker.types.UpdateConfig(parallelism=0),
        mounts=["cache:/cache:rw"], constraints=["node.role == manager"], maxreplicas=9,
    )
    service = client.services.get("web")
    tasks = running(service, 2)
    service.reload()
    assert [port["PublishedPort"] for port in service.attrs["Endpoint"]["Ports"]] == [8099]
    networks = {attached["Network"]["Spec"]["Name"]: attached["Addresses"][0] for attached in tasks[0]["NetworksAttachments"]}
    assert set(networks) == {"net", "ingress"}, networks
    # A service discovery reads addresses with their prefix, and compares the networks of a service with those of its tasks.
    addresses = {ipaddress.ip_interface(address).network for address in networks.values()}
    assert addresses == {ipaddress.ip_interface(vip["Addr"]).network for vip in service.attrs["Endpoint"]["VirtualIPs"]}


@call
def service_logs(client):
    service = client.services.get("web")
    logs = lambda: b"".join(service.logs(stdout=True))
    # Each task prints one line, since the lines of several tasks are merged by time.
    until(lambda: logs() == b"s3cretport = 80,1\n" * 2, "the output of both tasks")


@call
def service_list_with_filters(client):
    assert [service.name for service in client.services.list(filters={"label": "app=web"})] == ["web"]
    assert client.services.list(filters={"name": "other"}) == []


@call
def service_scale(client):
    service = client.services.get("web")
    assert service.scale(3)
    running(service, 3)


@call
def service_update(client):
    service = client.services.get("web")
    service.update(env=["A=2"], mode=docker.types.ServiceMode("replicated", replicas=1))
    service.reload()
    assert service.attrs["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"] == ["A=2"]
    assert service.attrs["Spec"]["Labels"] == {"app": "web"}, "the rest stays"
    running(service, 1)


@call
def service_force_update(client):
    service = client.services.get("web")
    before = running(service, 1)[0]["ID"]
    assert service.force_update()
    until(lambda: running(service, 1)[0]["ID"] != before, "another task")


@call
def exec_in_a_task(client):
    task = running(client.services.get("web"), 1)[0]
    container = client.containers.get(task["Status"]["ContainerStatus"]["ContainerID"])
    assert container.exec_run("cat /run/secrets/key").output == b"s3cret"


@call
def container_on_a_swarm_network(client):
    answer = client.containers.run("busybox", ["nslookup", "web"], network="net", remove=True)
    assert b"Address" in answer


@call
def nodes(client):
    (node,) = client.nodes.list(filters={"role": "manager"})
    node.update({"Availability": "active", "Role": "manager", "Labels": {"disk": "ssd"}})
    node.reload()
    assert node.attrs["Spec"]["Labels"] == {"disk": "ssd"}


@call
def swarm_settings(client):
    client.swarm.reload()
    assert client.swarm.update(task_history_retention_limit=3)
    client.swarm.reload()
    assert client.swarm.attrs["Spec"]["Orchestration"]["TaskHistoryRetentionLimit"] == 3


@call
def removal(client):
    client.services.get("web").remove()
    until(lambda: not client.services.list(), "the removal of the service")
    until(lambda: removed(client.networks.get, "net"), "the removal of the network")
    client.secrets.get("key").remove()
    client.configs.get("site").remove()
    assert client.secrets.list() == [] and client.configs.list() == []


def removed(find, name):
    """Removes an object unless it is still in use."""
    try:
        find(name).remove()
    except docker.errors.NotFound:
        return True
    except docker.errors.APIError:
        return False
    return True


@call
def prune_containers(client):
    client.containers.create("busybox", ["true"], labels={"keep": "1"})
    client.containers.create("busybox", ["true"])
    assert len(client.containers.prune({"label!": ["keep"]})["ContainersDeleted"]) == 1
    assert len(client.containers.prune()["ContainersDeleted"]) == 1


def main():
    client = docker.DockerClient(base_url=f"unix://{sys.argv[1]}", timeout=60)
    wrong = 0
    for test in CALLS:
        try:
            test(client)
            print("passed", test.__name__, flush=True)
        except Exception as error:  # Each call is reported, whatever went wrong.
            wrong += 1
            print("wrong", test.__name__, getattr(error, "explanation", None) or repr(error), flush=True)
    print(f"{len(CALLS) - wrong} passed, {wrong} wrong")
    sys.exit(wrong > 0)


main()

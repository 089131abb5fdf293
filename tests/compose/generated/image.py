"""Makes the two images of the generated projects: busybox, the probe, and content at every place that a mount may cover."""

import io
import json
import platform
import shutil
import tarfile
from pathlib import Path

from features import IMAGE_VOLUME, MOUNTS, UNMOUNTED
from hosts import Failure, run
from images import archive, digest

PLAIN = "local/probe"
WITH_VOLUME = "local/probe-with-volume"
# Not root, so that the probe sees whether a volume gets the owner from the image.
OWNER = 1000


def layer():
    busybox = shutil.which("busybox")
    if not busybox:
        raise Failure("busybox is missing: run tests/prepare")
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:

        def add(path, data=b"", **attributes):
            entry = tarfile.TarInfo(path.lstrip("/"))
            for name, value in {"size": len(data), "mode": 0o755, **attributes}.items():
                setattr(entry, name, value)
            tar.addfile(entry, io.BytesIO(data))

        for directory in ("/bin", "/etc", "/www", "/www/cgi-bin"):
            add(directory, type=tarfile.DIRTYPE)
        add("/bin/busybox", Path(busybox).read_bytes())
        for applet in run(busybox, "--list").split():
            if applet != "busybox":
                add(f"/bin/{applet}", type=tarfile.SYMTYPE, linkname="busybox")
        add("/probe", Path(__file__).with_name("probe").read_bytes())
        add("/www/cgi-bin/set-up", b"#!/bin/sh\nexec /probe accept-set-up\n")
        for directory in [UNMOUNTED, *(directory for mount in MOUNTS.values() for directory in mount.directories)]:
            add(directory, type=tarfile.DIRTYPE, uid=OWNER)
            add(f"{directory}/content", b"image\n", uid=OWNER)
        for file in (file for mount in MOUNTS.values() for file in mount.files):
            add(file, b"image\n", uid=OWNER)
    return buffer.getvalue()


def build(path):
    """Writes an archive for `load`."""
    content = layer()
    files = {digest(content): content}
    architecture = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
    rootfs = {"type": "layers", "diff_ids": [f"sha256:{digest(content)}"]}
    manifest = []
    for name, volumes in ((PLAIN, None), (WITH_VOLUME, {IMAGE_VOLUME: {}})):
        settings = {"Env": ["PATH=/bin"], "ExposedPorts": {"80/tcp": {}}, "Volumes": volumes}
        config = json.dumps({"architecture": architecture, "os": "linux", "config": settings, "rootfs": rootfs}).encode()
        files[f"{digest(config)}.json"] = config
        manifest.append({"Config": f"{digest(config)}.json", "RepoTags": [f"{name}:latest"], "Layers": [digest(content)]})
    path.write_bytes(archive({**files, "manifest.json": json.dumps(manifest).encode()}))

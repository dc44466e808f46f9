"""Run one probe image under runc and on a node, and compare what its processes observe."""

import json
import os
import shutil
import signal
import struct
import subprocess
import uuid
from pathlib import PurePath

import pytest

from _mcast.engine.runner import backends
from _mcast.errors import HostError
from multicast_harness import open_lab
from support.fakes.images import Entry, tar_of, write_archive
from support.fakes.runnable_images import image_cache_in, program_layer

pytestmark = [
    pytest.mark.lab,
    pytest.mark.xdist_group("runc"),
    pytest.mark.skipif(
        os.geteuid() != 0 or not all(map(shutil.which, ("runc", "skopeo", "umoci"))),
        reason="needs root and container tools; fix: apt-get install runc skopeo umoci, and run as root",
    ),
]
NETWORK = """\
scenario: A node with the probe image
source: a test
images: {probe: {archive: probe.tar}}
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1, image: probe}}
"""
# Each line of output begins with its subject.
COMMAND = rb"""#!/bin/sh
read -r pid name state parent group session rest < /proc/self/stat
echo processes command $pid $parent $group $session /proc/[0-9]*
echo processes log >> /app.log
# Signals above 28 are left out, because runc inherits glibc's internal signals from the test runner.
sed -nE 's/^Sig(Ign|Blk):\s*\w{9}/signals \1 /p' /proc/self/status
kill -KILL 1; echo signals survived its own SIGKILL
env | sed 's/^/environment /'
echo owners $(id) $(umask)
stat -c 'owners %n %u:%g %a' /data /data/secret /bin/sh
/raw-sed -nE 's/^Cap(Prm|Eff):\s*/owners \1 /p' /proc/self/status
stat -fc 'mounts %n %T' /proc /sys /dev /dev/pts /dev/shm /dev/mqueue
stat -c 'mounts %N %F %t:%T %a' /dev/*
sed -nE 's,^\S+ (/proc|/proc/sys|/sys|/dev) \S+ (r[ow]).*,mounts \1 \2,p' /proc/self/mounts
trap 'echo signals stop, child $(sed -n "s/^State:\s*//p" /proc/$!/status); exit 7' USR1
sleep 600 &
until [ "$(sed 's/.*(sleep) S.*/asleep/' /proc/$!/stat)" = asleep ]; do sleep 0.1; done
echo ready
wait
"""
VISITOR = "echo processes visitor $PPID $(id -u) $PWD /proc/1/fd/[0-9] > /proc/1/fd/1"
VISITOR += "; sed 's/^/processes name /' /proc/[0-9]*/comm > /proc/1/fd/1"
ENVIRONMENT = ["PATH=/bin", "HOME=/data", "TERM=vt100", "GREETING=two words"]
NET_RAW = struct.pack("<5I", 0x02000001, 1 << 13, 0, 0, 0)
DELIBERATE_DIFFERENCES = (
    "environment MCAST_",
    "environment HOSTNAME=",  # Docker sets it, but runc does not
    "mounts '/dev/net'",
    "mounts '/dev/watchdog'",
    "mounts '/dev/core'",  # a link to the host's memory
)


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("runc")
    programs = program_layer("sh", "sed", "env", "id", "stat", "sleep")
    layer = {
        **programs,
        "probe": COMMAND,
        "app.log": PurePath("/proc/1/fd/1"),
        "raw-sed": Entry(content=programs["bin/sed"], capabilities=NET_RAW),
        "data": Entry(uid=70, gid=71, mode=0o750),
        "data/secret": Entry(content=b"", uid=5, gid=72, mode=0o640),
        "etc/passwd": b"app:x:70:71::/home/app:/bin/sh\n",
        "etc/group": b"app:x:71:\nextra:x:72:app\n",
    }
    config = {"Cmd": ["/probe"], "Env": ENVIRONMENT, "User": "app", "WorkingDir": "/data"}
    write_archive(folder / "probe.tar", [layer], config | {"StopSignal": "SIGUSR1"})
    (folder / "a.scenario.yaml").write_text(NETWORK)
    (folder / "rootfs").mkdir()
    extract = ["tar", "-x", "--numeric-owner", "--xattrs", "--xattrs-include=*", "-C", folder / "rootfs"]
    subprocess.run(extract, input=tar_of(layer), check=True)
    return folder


@pytest.fixture(scope="module")
def under_runc(project):
    """The probe's output and exit status in runc's default container."""
    runc, name = ("runc", "--root", project / "state"), f"probe-{uuid.uuid4().hex}"
    subprocess.run([*runc, "spec"], cwd=project, check=True)
    config = json.loads((project / "config.json").read_text())
    config["process"] = {
        "args": ["/probe"],
        "env": ENVIRONMENT,
        "cwd": "/data",
        "user": {"uid": 70, "gid": 71, "additionalGids": [72]},
        "capabilities": {"bounding": ["CAP_NET_RAW"]},
    }
    (project / "config.json").write_text(json.dumps(config))
    command = ["env", "--default-signal", *runc, "run", name]  # a background job ignores SIGINT
    with subprocess.Popen(
        command, cwd=project, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True
    ) as container:
        try:
            lines = []
            while (line := container.stdout.readline()) not in {"ready\n", ""}:
                lines.append(line.rstrip())
            subprocess.run([*runc, "exec", name, "sh", "-c", VISITOR], check=True, timeout=60)
            for number in ("HUP", "USR1"):
                subprocess.run([*runc, "kill", name, number], check=True, timeout=60)
            lines += container.communicate(timeout=60)[0].splitlines()
        finally:
            subprocess.run([*runc, "delete", "--force", name], check=False, timeout=60)
    return [*lines, f"signals status {container.returncode}"]


@pytest.fixture(scope="module", params=["netns", "virtual"])
def on_node(project, request):
    """The probe's output and exit status on a node, while another node runs a program too."""
    try:
        backends.create(request.param).check_host()
    except HostError as error:
        pytest.skip(str(error))
    with (
        image_cache_in(project / "cache"),
        open_lab("a.scenario.yaml", backend=request.param, directory=project, folder=project) as lab,
    ):
        lab.nodes["n2"].start("sleep", "600")
        probe = lab.nodes["n1"].start()
        probe.wait_for("^ready$", within=60)
        lab.nodes["n1"].run("sh", "-c", VISITOR)
        probe.signal(signal.SIGHUP)
        status = probe.stop(within=60)
        return [*(line.text for line in probe.lines()), f"signals status {status}"]


@pytest.mark.parametrize("subject", ["processes", "signals", "environment", "owners", "mounts"])
def test_node_agrees_with_runc(under_runc, on_node, subject):
    def select(lines):
        relevant = [line for line in lines if line.startswith(subject)]
        return sorted(line for line in relevant if not line.startswith(DELIBERATE_DIFFERENCES))

    assert len(select(under_runc)) >= 5
    assert select(on_node) == select(under_runc)

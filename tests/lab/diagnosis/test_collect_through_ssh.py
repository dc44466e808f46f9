"""``mcast collect --ssh`` against a real sshd on the nodes of a lab."""

import json
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from _mcast.testing.fixture import open_lab

SSHD = Path("/usr/sbin/sshd")
pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(
        not SSHD.exists() or shutil.which("ssh") is None,
        reason="OpenSSH is not installed; fix: sudo .ci/install openssh-server openssh-client",
    ),
]
NETWORK = """\
scenario: Three nodes
source: a test
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 3, on: sw1}}
"""
PASSWD = "root:x:0:0::/root:/bin/sh\nadmin:x:1000:1000::/tmp:/bin/sh\n"
SECRET = "correct-horse"
WAIT_S = 120


def start_sshd(node, folder, corosync):
    """Start sshd as an ordinary user, because its privilege separation needs more than one user ID."""
    settings = f"""\
HostKey {folder}/key
AuthorizedKeysFile {folder}/key.pub
Port 2222
StrictModes no
PidFile none
SetEnv PATH={Path(sys.executable).parent}:/usr/bin:/bin
ForceCommand printf 'Welcome, without a line end'; eval "$SSH_ORIGINAL_COMMAND"
"""
    files = {"/etc/ssh/lab.conf": settings, "/etc/passwd": PASSWD, "/etc/corosync/corosync.conf": corosync}
    user = ("unshare", "--map-user=1000", "--map-group=1000")
    node.start(*user, SSHD, "-D", "-e", "-f", "/etc/ssh/lab.conf", files=files).wait_for(
        "Server listening", within=WAIT_S
    )


def read_archive(path):
    with tarfile.open(path) as archive:
        return {
            member.name.partition("/")[2]: archive.extractfile(member).read().decode() for member in archive
        }


def test_reachable_nodes_are_collected_and_the_other_is_reported(tmp_path):
    (tmp_path / "three.scenario.yaml").write_text(NETWORK)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "key"], check=True)
    (tmp_path / "config").write_text(
        f"User admin\nPort 2222\nIdentityFile {tmp_path}/key\n"
        "StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n"
    )
    with open_lab("three.scenario.yaml", backend="netns", directory=tmp_path, folder=tmp_path) as lab:
        n1, n2, n3 = lab.nodes.values()
        members = "".join(f" node {{\n  ring0_addr: {node.address}\n }}\n" for node in (n1, n2, n3))
        for node in (n1, n2):
            start_sshd(node, tmp_path, f"totem {{\n key: {SECRET}\n}}\nnodelist {{\n{members}}}\n")
        collect = (sys.executable, "-m", "multicast_harness", "collect", "-o", tmp_path / "case")
        options = ("--ssh-command", f"ssh -F {tmp_path}/config", "--since", "1s", "--omping", "2s")
        done = n3.run(*collect, *options, "--ssh", "n1", "n3", "admin@n2", check=False, within=WAIT_S)
        left_behind = n1.run("ls", "-A", "/tmp").stdout

    assert done.returncode == 1, done.stderr
    assert "n3: ssh: connect to host n3 port 2222: Connection refused" in done.stderr
    assert "mcast" not in left_behind
    archives = [read_archive(path) for path in sorted(done.stdout.split())]
    assert [json.loads(archive["manifest.json"])["host"] for archive in archives] == ["n1", "n2"]
    for archive, node, peer in zip(archives, (n1, n2), (n2, n1), strict=True):
        assert f'"local":"{node.address}"' in archive["commands/ip-address.json"]
        assert f"{peer.address} : " in archive["probes/omping.txt"]
        assert str(n3.address) not in archive["probes/omping.txt"]
        assert not any(SECRET in text for text in archive.values())
        statuses = {item["path"]: item["status"] for item in json.loads(archive["manifest.json"])["items"]}
        assert statuses["commands/corosync-cmapctl.txt"] == "unreadable"

"""Helpers that build the instructions for one host, and that run them in a temporary folder."""

import subprocess
from pathlib import Path

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.rollouts.procedures.instructions.firewalls import firewall_instructions
from _mcast_site.rollouts.procedures.instructions.networks import network_instructions
from _mcast_site.rollouts.procedures.ordering.steps import Operation, RolloutStep, StepAction, perform

COROSYNC = """totem {
  version: 2
  cluster_name: mill
}
quorum {
  provider: corosync_votequorum
}
nodelist {
  node {
    name: n1
    nodeid: 1
    ring0_addr: 10.0.0.1
  }
  node {
    name: n2
    nodeid: 2
    ring0_addr: 10.0.0.2
  }
}
"""


def host_transition(folder, old, new, action, fencing="none"):
    """Return the step that gives n1 its new files. ``old`` and ``new`` map names in the input to texts."""
    for version, files in (("old", old), ("new", new)):
        for name, text in {"corosync.conf": COROSYNC, **files}.items():
            path = folder / version / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
    before, after = resolve_versions(read_snapshots(folder / "old", folder / "new"), fencing).states
    return perform(
        before, RolloutStep(text="", operations=(Operation(action=action, device="n1", source=after),))
    )


def network_step(folder, old, new, fencing="none"):
    return network_instructions(host_transition(folder, old, new, StepAction.NETWORK, fencing))


def firewall_step(folder, old, new):
    return firewall_instructions(host_transition(folder, old, new, StepAction.FIREWALL))


def lines_of(blocks):
    return [line for block in blocks for line in block.lines]


class Node:
    """A folder that stands for the root of a host."""

    def __init__(self, root: Path, shell: str = "bash"):
        self.root, self.shell = root, shell

    def path(self, path):
        return self.root / path.lstrip("/")

    def write(self, path, text):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_bytes(text.encode())

    def read(self, path):
        return self.path(path).read_bytes().decode()

    def script(self, lines):
        text = "\n".join(["( set -e", *lines, ")\n"])
        for folder in ("/etc/", "/var/backups/", "/root/"):
            text = text.replace(folder, f".{folder}")
        return text

    def run(self, lines):
        command = [self.shell, "-c", self.script(lines)]
        return subprocess.run(command, cwd=self.root, capture_output=True, text=True, check=False)

    def succeeds(self, lines):
        return self.run(lines).returncode == 0


def run_isolated(node, script):
    """Run a script in a new network namespace, and return its output. Every command must succeed."""
    command = ["unshare", "--user", "--map-root-user", "--net", "bash", "-ec", script]
    result = subprocess.run(command, cwd=node.root, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
    return result.stdout


def failing(block):
    """Return a script that succeeds only if a block fails."""
    return f"set +e\n{block}status=$?; set -e; test $status != 0\n"

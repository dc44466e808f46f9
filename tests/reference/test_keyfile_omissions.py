"""Compare the keyfile parser with NetworkManager's own validation of profiles that lack some lines."""

import os
import subprocess
from itertools import combinations

import pytest
from multicast_harness._internal.ingest.configs.read import read

from benchmarks.agreement.runbook_lab import machine

pytestmark = pytest.mark.slow

HEADER = "[connection]\nid=net0\n"
"""The daemon takes a missing ID from the name of the file, which nmcli does not know."""
PROFILES = {
    "card": "interface-name=net0 type=ethernet [ethernet] [ipv4] method=auto [ipv6] method=disabled",
    "bond port": "interface-name=net0 type=ethernet master=bond0 slave-type=bond [ethernet] [bond-port]",
    "bridge port": "interface-name=net0 type=ethernet master=br0 slave-type=bridge [ethernet] [bridge-port]",
    "bond": "interface-name=net0 type=bond [ethernet] [bond] mode=active-backup miimon=100",
    "bridge": "interface-name=net0 type=bridge [ethernet] [bridge]",
    "team": "interface-name=net0 type=team [team]",
    "vxlan": "interface-name=net0 type=vxlan [vxlan]",
}


def is_valid(text):
    """Return whether NetworkManager accepts a profile. In offline mode, nmcli contacts no daemon."""
    nmcli = machine.TOOLS / "usr/bin/nmcli"
    libraries = os.pathsep.join(map(str, machine.TOOLS.glob("usr/lib/*-linux-gnu")))
    command = [nmcli, "--offline", "connection", "modify", "connection.id", "net0"]
    environment = {"LD_LIBRARY_PATH": libraries}
    result = subprocess.run(command, input=text, env=environment, capture_output=True, text=True, check=False)
    return result.returncode == 0


@pytest.mark.parametrize("name", PROFILES)
def test_omission_is_reported_exactly_if_networkmanager_rejects_the_profile(name):
    if not machine.TOOLS.exists():
        pytest.skip(machine.MISSING_TOOLS)
    lines = PROFILES[name].split()
    rejected, reported = set(), set()
    for omitted in ((), *combinations(lines, 1), *combinations(lines, 2)):
        text = HEADER + "".join(f"{line}\n" for line in lines if line not in omitted)
        if not is_valid(text):
            rejected.add(omitted)
        if any(omission.is_rejected for omission in read(text).device.tooling.omissions):
            reported.add(omitted)

    assert rejected
    assert reported == rejected

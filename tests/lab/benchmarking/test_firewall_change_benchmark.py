"""A part of the benchmark that compares ``check-change`` with the kernel on generated rule sets."""

import subprocess
import sys

import pytest

from _mcast.engine.netns.linux.tools import find_tool
from support import REPOSITORY


@pytest.mark.lab
@pytest.mark.skipif(
    not (find_tool("nft") and find_tool("iptables-restore")),
    reason="nft or iptables is not installed; fix: apt-get install nftables iptables",
)
@pytest.mark.parametrize("pairs", ["15", pytest.param("50", marks=pytest.mark.sweep(0))])
def test_no_generated_change_passes_if_the_kernel_drops_more_packets(pairs):
    command = [sys.executable, "-m", "benchmarks.agreement.firewall_changes", "--pairs", pairs, "--jobs", "1"]
    result = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, timeout=600, check=False)
    assert result.returncode == 0, result.stdout + result.stderr

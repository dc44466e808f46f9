"""A healthy cluster loses no message if the run ends exactly when a message is due."""

import shutil

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario

pytestmark = pytest.mark.lab

SCENARIO = """\
scenario: A run that ends on the period of the messages
source: a test
duration: 5s
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes: {{n: {{count: 3, on: sw1}}}}
traffic:
  ring: {{corosync: all, messages: 2/s{tool}}}
expect:
  - {{reports: ring, loss: {{at_most: 0%}}}}
"""


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("tool", ["", ", tool: system"], ids=["built-in", "installed"])
def test_message_that_is_due_at_the_end_is_not_counted_as_lost(tmp_path, tool):
    if tool and not shutil.which("corosync"):
        pytest.skip("corosync is not installed; fix: run .ci/install corosync")
    path = tmp_path / "ring.scenario.yaml"
    path.write_text(SCENARIO.format(tool=tool), encoding="utf-8")
    assert run_scenario(path, backend="virtual", folder=tmp_path).status is Status.PASSED

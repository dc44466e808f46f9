"""A cluster that has lost its redundancy never passes silently, and a cause names the decisive fact."""

import pytest

from _mcast.cli import execute

SCENARIO = """\
scenario: redundancy
source: a test
speed: 10
duration: 120s
network:
  switches: {{sw1: {{}}, sw2: {{}}}}
  nodes:
    n1: {{nics: {{eth0: {{on: sw1, address: 10.1.0.1/24}}, eth1: {{on: sw2, address: 10.2.0.1/24}}}}}}
    n2: {{nics: {{eth0: {{on: sw1, address: 10.1.0.2/24}}, eth1: {{on: sw2, address: 10.2.0.2/24}}}}}}
    n3: {{nics: {{eth0: {{on: sw1, address: 10.1.0.3/24}}, eth1: {{on: sw2, address: 10.2.0.3/24}}}}}}
traffic:
  ring: {{{cluster}}}
timeline: [{steps}]
expect:
  - {{cluster: ring, at: 115s, {expect}}}
"""
LINKS = "corosync: all, transport: knet, links: [eth0, eth1]"
DEVICE = "corosync: [n1, n2], transport: knet, quorum_device: {on: n3}, fencing: proxmox"
SLOW = "corosync: all, transport: knet, token: 30s, fencing: proxmox"
CUT = "{at: 20s, silence: {between: [n2.eth1, sw2]}}"
DOWN = "kronosnet link 1 is down from n2 to n1 and n3"


@pytest.fixture
def run(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)

    def run(cluster, steps, expect, command=("predict",)):
        text = SCENARIO.format(cluster=cluster, steps=steps, expect=expect)
        (tmp_path / "a.scenario.yaml").write_text(text, encoding="utf-8")
        code = execute([*command, "a.scenario.yaml"])
        return code, " ".join("".join(capsys.readouterr()).split())

    return run


@pytest.mark.parametrize(
    ("cluster", "steps", "expect", "code", "shown"),
    [
        (LINKS, CUT, "links: up", 1, DOWN),
        (LINKS, CUT, "ring: whole", 0, DOWN),
        (LINKS, CUT, "links: down", 0, DOWN),
        (LINKS, "", "links: down", 1, "has all of its kronosnet links up"),
        (LINKS, "{at: 20s, power_off: sw2}", "ring: whole, links: up", 1, "has kronosnet link 1 down"),
        (DEVICE, "{at: 20s, crash: n3}", "quorate: all", 0, "the quorum device gives no vote to n1 and n2"),
        (DEVICE, "{at: 10s, crash: n3}, {at: 40s, shutdown: n1}", "fenced: none", 1, "runs qnetd, is off"),
        (SLOW, "{at: 40s, crash: n3}", "fenced: none", 1, "which together outlast the watchdog"),
        ("corosync: all, transport: udpu", "", "links: up", 4, "does not monitor links"),
        (LINKS, "{at: 20s, silence: {between: [n2, sw2]}}", "links: up", 4, "specify n2.eth1"),
    ],
)
def test_report_names_the_lost_redundancy(run, cluster, steps, expect, code, shown):
    found, printed = run(cluster, steps, expect)
    assert found == code, printed
    assert shown in printed


@pytest.mark.parametrize(
    ("cluster", "steps"),
    [
        (LINKS, "{at: 20s, crash: n3}"),
        (LINKS, "{at: 20s, crash: n3}, {at: 60s, boot: n3}"),
        (DEVICE, ""),
    ],
)
def test_a_node_that_is_off_or_has_returned_leaves_no_link_down(run, cluster, steps):
    code, printed = run(cluster, steps, "links: up")
    assert code == 0, printed
    assert "is down" not in printed
    assert "no vote" not in printed


def test_fix_mentions_a_link_that_no_expectation_checks(run):
    _, printed = run(LINKS, CUT, "ring: whole", ("fix", "--no-lab"))
    assert "nothing to fix" in printed
    assert DOWN in printed


@pytest.mark.parametrize(
    ("cluster", "steps", "vote", "code"),
    [
        (DEVICE, "", "all", 0),
        (DEVICE, "", "missing", 1),
        (DEVICE, "{at: 20s, crash: n3}", "all", 1),
        (DEVICE, "{at: 20s, crash: n3}", "missing", 0),
        (LINKS, "", "all", 4),
    ],
)
def test_device_vote_expectation_checks_the_quorum_device(run, cluster, steps, vote, code):
    assert run(cluster, steps, f"device_vote: {vote}")[0] == code

"""The report and the runbook for a Nexus without a querier, which has just replaced another switch."""

import pytest

from _mcast.cli import execute
from _mcast.reporting.text.colour import Painter
from _mcast_site.case.presentation.text import case_lines
from multicast_harness import diagnose_case, rehearse

pytestmark = pytest.mark.slow

NUMBERS = (1, 2, 3)
SWITCH = "version 9.3(10) Bios:version 5.0.0\nhostname core\nfeature lldp\nvlan 1,50\nvlan 50\n  name ring\n"
LOG = """Dec 15 09:12:02 n{0} kernel: igb 0000:01:00.1 eno1: igb: eno1 NIC Link is Down
Dec 15 09:14:31 n{0} kernel: igb 0000:01:00.1 eno1: igb: eno1 NIC Link is Up 1000 Mbps Full Duplex
Dec 15 09:14:40 n{0} corosync[7]: notice  [QUORUM] Members[3]: 1 2 3
Dec 15 09:19:02 n{0} corosync[7]: notice  [TOTEM ] Retransmit List: 4f1 4f2
Dec 15 09:19:08 n{0} corosync[7]: error   [TOTEM ] FAILED TO RECEIVE
Dec 15 09:19:11 n{0} corosync[7]: notice  [QUORUM] This node is within the non-primary component and will \
NOT provide any services.
Dec 15 09:19:11 n{0} corosync[7]: notice  [QUORUM] Members[1]: {0}
"""


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    switch, nodes = SWITCH, ""
    for number in NUMBERS:
        switch += f"interface Ethernet1/{number}\n  description n{number} eno1\n  switchport access vlan 50\n"
        nodes += f"node {{\nname: n{number}\nnodeid: {number}\nring0_addr: 10.0.50.{number}\n}}\n"
        host = folder / f"n{number}"
        host.mkdir()
        (host / "interfaces").write_text(f"auto eno1\niface eno1 inet static\n address 10.0.50.{number}/24\n")
        (host / "syslog.txt").write_text(LOG.format(number))
    (folder / "core.txt").write_text(switch)
    totem = "totem {\nversion: 2\ncluster_name: c\ntransport: udp\n}\n"
    quorum = "quorum {\nprovider: corosync_votequorum\n}\n"
    (folder / "corosync.conf").write_text(f"{totem}{quorum}nodelist {{\n{nodes}}}\n")
    return folder


@pytest.fixture(scope="module")
def report(site):
    return diagnose_case([site], lab=False, within_s=3600).report


def text_of(report, *, wants_all=False):
    return "\n".join(case_lines(report, Painter(on=False), wants_all=wants_all))


def test_invented_address_is_marked_before_its_command(report):
    text = text_of(report)
    assert text.index("10.0.50.253; check that it is unused") < text.index("querier 10.0.50.253")


def test_evidence_quotes_the_receive_failure_and_no_line_for_the_absent_querier(report):
    text = text_of(report)
    assert "FAILED TO RECEIVE" in text
    assert "core.txt:" not in text.partition("Evidence:")[2].partition("Model:")[0]


def test_quoted_evidence_is_not_also_called_unrelated(report):
    coinciding = text_of(report, wants_all=True).partition("Coinciding events")[2].partition("Timeline")[0]
    assert "NIC Link is Down" in coinciding
    assert "FAILED TO RECEIVE" not in coinciding


def test_carrier_loss_that_ended_before_the_fault_is_not_an_assumption(report):
    assert not [entry for entry in report.assumptions if "carrier" in entry.reason]


def test_title_of_the_step_omits_the_list_of_unchanged_vlans(site, tmp_path):
    assert execute(["diagnose", str(site), "--no-lab", "--write-fix", str(tmp_path / "fixed")])
    (step,) = rehearse(site, tmp_path / "fixed", lab=False).runbook.steps
    assert step.title == 'core: add "vlan configuration 50: ip igmp snooping querier 10.0.50.253"'

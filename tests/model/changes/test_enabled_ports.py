"""The instructions and the rehearsal of a fix that enables the switch port of a node."""

import pytest

from _mcast_site.ingest.load import load_site
from _mcast_site.rollouts.procedures.instructions.requirements import SummarisedRequirement
from _mcast_site.rollouts.procedures.prediction import predict_instructions
from multicast_harness import rehearse
from support.sites.collected_sites import INTERFACES, NO_CARRIER, NODES, interfaces_file, listings, write_site

pytestmark = pytest.mark.slow


def write_versions(folder, hook=""):
    switch = "! device: sw1 (DCS-7050TX-48, EOS-4.28.3M)\nhostname sw1\nvlan 20\n"
    for number in NODES:
        switch += f"interface Ethernet{number}\n   description n{number} eth1\n   switchport access vlan 20\n"
    texts = {INTERFACES: interfaces_file(3) + hook, **listings(3, NO_CARRIER)}
    for name, last_line in (("old", "   shutdown\n"), ("new", "")):
        write_site(folder / name, [(1, 2), (3,)], {3: texts})
        (folder / name / "sw1.cfg").write_text(switch + last_line)
    return folder / "old", folder / "new"


def test_checks_expect_the_vote_of_the_node_that_regains_its_carrier(tmp_path):
    old, new = (load_site([folder]) for folder in write_versions(tmp_path))
    checked = set()
    for block in predict_instructions(old, new, lambda _text: None).steps[-1].checks:
        for requirement in block.requirements:
            if isinstance(requirement, SummarisedRequirement) and "3 votes" in requirement.summary:
                checked.update(block.devices)
    assert checked == {"n1", "n2", "n3"}


@pytest.mark.parametrize(
    ("setting", "is_doubted"),
    [("ipv6.conf.$IFACE.accept_ra=0", False), ("ipv4.conf.$IFACE.arp_ignore=8", True)],
)
def test_ipv6_sysctl_in_a_hook_is_not_a_doubt_about_ipv4(tmp_path, setting, is_doubted):
    old, new = write_versions(tmp_path, f" post-up sysctl -qw net.{setting}\n")
    doubts = rehearse(old, new, lab=False).open_doubts
    assert any(doubt.line for doubt in doubts) is is_doubted

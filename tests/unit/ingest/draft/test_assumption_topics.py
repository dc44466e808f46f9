"""The importer tags the assumptions that ``check-change`` must recognise regardless of their wording."""

import pytest

from _mcast.assumptions import AssumptionTopic
from _mcast_site.ingest.configs.read import read_all
from _mcast_site.ingest.draft.network import draft
from _mcast_site.ingest.draft.redaction import redact_draft
from _mcast_site.ingest.draft.repair import fit_to_scenario

CONTROL, VXLAN = AssumptionTopic.MULTICAST_CONTROL, AssumptionTopic.VXLAN
IOS = "hostname core\nvlan 44\ninterface GigabitEthernet1/0/1\n description n1\n switchport access vlan 44\n"
JUNOS = """\
set vlans cluster vlan-id 44
set interfaces ge-0/0/1 description n1
set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members cluster
set interfaces ge-0/0/1 unit 0 family ethernet-switching filter input SERVERS
"""
COMWARE = " sysname core\n#\nigmp-snooping\n global-enable\n entry-limit 500\n#\nvlan 44\n#\nreturn\n"
ROUTEROS = "/interface bridge\nadd name=br0\n/routing igmp-proxy interface\nadd interface=br0\n"
MAC_ACL = " mac access-group M in\nmac access-list extended M\n deny any any\n"


@pytest.mark.parametrize(
    ("text", "quoted", "expected"),
    [
        (IOS + " ip access-group MISSING in\n", "access-group", {CONTROL}),
        (IOS + MAC_ACL, "deny any any", {CONTROL}),
        (IOS + "vlan filter MAP vlan-list 44\n", "vlan filter", {CONTROL}),
        (IOS + "ip igmp snooping querier\n", "querier", {CONTROL}),
        (JUNOS, "filter input", {CONTROL}),
        (COMWARE, "entry-limit", {CONTROL}),
        (ROUTEROS, "add interface=br0", {CONTROL}),
        (IOS + "evpn\n", "evpn", {VXLAN}),
        (IOS + " switchport port-security\n", "port-security", set()),
    ],
)
def test_an_assumption_keeps_its_topic_through_redaction_and_repair(text, quoted, expected):
    devices = list(read_all(text, "core.cfg"))
    assumptions = fit_to_scenario(redact_draft(draft(devices), devices), devices).assumptions
    (assumption,) = (assumption for assumption in assumptions if quoted in assumption.text)
    assert set(filter(assumption.has_topic, AssumptionTopic)) == expected
    assert "topic" not in assumption.as_data()

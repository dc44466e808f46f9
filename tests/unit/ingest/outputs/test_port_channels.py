"""The state of port channels, and the causes that it supports."""

import re

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.ingest.outputs.read import read

IOS = """\
sw1#show etherchannel summary
Flags:  D - down        P - bundled in port-channel
        U - in use      f - failed to allocate aggregator

Number of channel-groups in use: 1

Group  Port-channel  Protocol    Ports
------+-------------+-----------+----------------------
"""
NXOS = """\
sw1# show port-channel summary
Group Port-       Type     Protocol  Member Ports
      Channel
-------------------------------------------------
"""
EOS = """\
sw1#show port-channel summary
                 Flags
------------------------ ----------------------------
  a - LACP Active          p - LACP Passive
  + - In-Sync              - - Out-of-Sync

   Port-Channel       Protocol    Ports
------------------ -------------- ------------------
"""
JUNOS = "Aggregated interface: ae0\n    LACP protocol:   Receive State  Transmit State  Mux State\n"
COMWARE = "Aggregate Interface: Bridge-Aggregation3\nLocal:\n  Port      Status  Priority Oper-Key  Flag\n"
HUAWEI = """\
Eth-Trunk3's state information is:
Least Active-linknumber: 1  Max Active-linknumber: {}
Operate status: up          Number Of Up Port In Trunk: 1
ActorPortName  Status   PortType PortPri PortNo PortKey PortState Weight
10GE1/0/1      Selected 10GE     32768   1      305     10111100  1
10GE1/0/2      Unselect 10GE     32768   2      305     10100000  1
"""
SUSPENDED = IOS + "1      Po1(SD)    LACP    Gi1/0/1(s)  Gi1/0/2(s)\n"
DEGRADED = IOS + "1      Po1(SU)    LACP    Gi1/0/1(P)  Gi1/0/2(D)\n"
NO_LINK = IOS + "1      Po1(SD)    LACP    Gi1/0/1(D)\n"
CONFIGURATION = """\
hostname sw1
interface Port-channel1
 description {}
 switchport mode access
 switchport access vlan 40
interface GigabitEthernet1/0/1
 channel-group 1 mode active
interface GigabitEthernet1/0/2
 channel-group 1 mode active
interface GigabitEthernet1/0/3
 description n2
 switchport mode access
 switchport access vlan 40
interface GigabitEthernet1/0/4
 description {}
 switchport mode access
 switchport access vlan 40
"""
SILENT_PEER = "root@n2:~# omping n1 n2\nn1 : waiting for response msg\nn1 : response message never received\n"
QUORATE = "root@n1:~# corosync-quorumtool\nNodes: 2\nQuorate: Yes\nExpected votes: 2\nTotal votes: 2\n"


def evaluate(*texts):
    """Return the causes by their keys, and the unexplained lines."""
    parsed = [read(text, f"{number}.txt") for number, text in enumerate(texts)]
    facts = [fact for output in parsed for fact in output.facts]
    causes = diagnose(facts)
    gaps = [gap for output in parsed for gap in output.gaps]
    return {cause.key: cause for cause in causes}, review(facts, causes, gaps).unexplained


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (SUSPENDED, ["Po1 is down: Gi1/0/1 and Gi1/0/2 are suspended"]),
        (DEGRADED, ["Po1 is up with Gi1/0/1", "Po1 is degraded: Gi1/0/2 is down"]),
        ("7 Po7(SM) LACP Te1/1(M) Te1/2(D)\n", ["Po7 is down: Te1/1 is not bundled, Te1/2 is down"]),
        (
            "2 Po2(RU) LACP Gi0/1(bndl) Gi0/2(susp)\n",
            ["Po2 is up with Gi0/1", "Po2 is degraded: Gi0/2 is suspended"],
        ),
        (
            NXOS + "5 Po5(SD) Eth LACP Eth1/1(I)\n      Eth1/2(I)\n",
            ["Po5 is down: Eth1/1 and Eth1/2 are stand-alone"],
        ),
        (EOS + "   Po9(D)  LACP(aF*)  Et3/1(G-)\n", ["Po9 is down: Et3/1 is not bundled"]),
        (
            JUNOS + "  xe-0/0/1  Defaulted  Fast periodic  Detached\n",
            ["ae0 is down: xe-0/0/1 is without an LACP partner"],
        ),
        (JUNOS + "  xe-0/0/1  Port disabled  No periodic  Detached\n", ["ae0 is down: xe-0/0/1 is down"]),
        (
            COMWARE + "  GE1/0/1  U  32768  1  {ACG}\n",
            ["Bridge-Aggregation3 is down: GE1/0/1 is not bundled"],
        ),
        (
            HUAWEI.format(8),
            ["Eth-Trunk3 is up with 10GE1/0/1", "Eth-Trunk3 is degraded: 10GE1/0/2 is not bundled"],
        ),
    ],
)
def test_failed_port_channel_is_described_and_reported(text, expected):
    for variant in (text, re.sub(r"(?m)^ +", "", text), re.sub(r"(?m)^", "    ", text)):
        assert [fact.describe() for fact in read(variant).facts] == expected
    assert any(evaluate(text))


@pytest.mark.parametrize(
    "text",
    [
        IOS + "1  Po1(SU)  LACP  Gi1/0/1(P)  Gi1/0/2(H)\n2  Po2(SD)  -\n3  Po3(RU)  -  Gi1/0/5(P)\n",
        NXOS + "1  Po1(SU)  Eth  LACP  Eth1/1(P)\n          Eth1/2(P)\n2  Po2(SD)  Eth  NONE  --\n",
        EOS + "   Po1(U)  LACP(a)  Et1(PG+) Et2(PSG+) PEt1(P)\n",
        JUNOS + "  xe-0/0/1  Current  Fast periodic Collecting distributing\n",
        COMWARE + "  GE1/0/1(R)  S  32768  1  {ACDEF}\n",
        HUAWEI.format(1),
    ],
)
def test_healthy_port_channel_raises_no_alarm(text):
    assert {type(fact).__name__ for fact in read(text).facts} == {"ActiveLag"}
    assert evaluate(text) == ({}, ())


@pytest.mark.parametrize("row", ["1  Po1(SD)  other  Gi1/0/1(s)", "1  Po1(SU)  LACP  Gi1/0/1(P)  Gi1/0/2("])
def test_unreadable_row_is_unexplained(row):
    assert [gap.at.line for gap in evaluate(f"{IOS}{row}\n")[1]] == [9]


def test_suspended_members_are_a_possible_cause_if_the_cabling_is_unknown():
    causes, unexplained = evaluate(SUSPENDED)
    assert list(causes) == ["lag-mode-mismatch"]
    assert causes["lag-mode-mismatch"].doubtful
    assert not unexplained


def test_suspended_members_are_the_probable_cause_on_the_only_path_to_a_node():
    causes, _ = evaluate(SUSPENDED, CONFIGURATION.format("n1", "printer"), SILENT_PEER)
    assert next(iter(causes)) == "lag-mode-mismatch"
    assert not causes["lag-mode-mismatch"].doubtful


def test_port_channel_to_another_device_is_not_a_cause():
    causes, _ = evaluate(SUSPENDED, CONFIGURATION.format("storage", "n1"), SILENT_PEER)
    assert "lag-mode-mismatch" not in causes


@pytest.mark.parametrize("text", [SUSPENDED, NO_LINK])
def test_healthy_cluster_does_not_depend_on_a_port_channel_that_is_down(text):
    assert evaluate(text, QUORATE) == ({}, ())


def test_degraded_port_channel_is_reported_in_a_healthy_cluster():
    assert list(evaluate(DEGRADED, QUORATE)[0]) == ["bond-degraded"]

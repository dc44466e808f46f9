"""The diagnosis of shortened status output, unexplained symptoms and transient events."""

import pytest

from _mcast_site.api.diagnosing import diagnose_case
from _mcast_site.diagnosis.causes import KNOWN_CAUSES
from _mcast_site.ingest.outputs.read import read

QUORUM = """Quorum information
------------------
Quorum provider:  corosync_votequorum
Nodes:            {count}
Ring ID:          1.2c
Quorate:          Yes

Votequorum information
Expected votes:   3
Total votes:      {count}
Quorum:           2
Flags:            Quorate

Membership information
    Nodeid      Votes Name
         1          1 oak (local)
         2          1 elm
"""
WHOLE = QUORUM.format(count=3) + "         3          1 ash\n"
LINK = "LINK ID {0} udp\n\taddr\t= 10.{0}.0.1\n\tstatus:\n\t\tnodeid:  1:\tlocalhost\n\t\tnodeid:  2:\t{1}\n"
LINKS = "Local node ID 1, transport knet\n" + LINK.format(0, "connected") + LINK.format(1, "disconnected")
PEERS = """Local node ID 1, transport knet
nodeid: 2 reachable
   LINK: 0 udp (10.0.0.1->10.0.0.2) enabled connected mtu: 1397
   LINK: 1 udp (10.1.0.1->10.1.0.2) enabled mtu: 469
"""
PACEMAKER = """Cluster Summary:
  * Current DC: oak (version 2.1.5) - partition with quorum
  * 3 nodes configured
Node List:
  * Online: [ elm oak ]
  * OFFLINE: [ ash ]
"""
UNIT = """x {0}.service - A cluster service
     Loaded: loaded (/lib/systemd/system/{0}.service; enabled; preset: enabled)
     Active: {1} since Tue 2025-03-04 09:00:00 UTC; 4s ago
   Main PID: 812 (code=exited, status=8)
"""
FAILED = "failed (Result: exit-code)"
DEAD_LINK = (
    "3: {}: <NO-CARRIER,BROADCAST,MULTICAST,UP> mtu 1500 state DOWN\n    inet 10.4.0.1/24 scope global\n"
)
PAUSE = (
    "corosync[7]:   [MAIN  ] Corosync main process was not scheduled for 9100.0000 ms "
    "(threshold is 800.0000 ms). Consider token timeout increase."
)
TOKEN_LOST = "corosync[7]:   [TOTEM ] A processor failed, forming new configuration."
MEMBERSHIP = "corosync[7]:   [TOTEM ] A new membership (1.30) was formed. Members {}: 3"
ROUTINE = "corosync[7]:   [MAIN  ] Completed service synchronization, ready to provide service."


@pytest.fixture
def diagnose(tmp_path):
    def run(text):
        (tmp_path / "pasted.txt").write_text(text)
        return diagnose_case(tmp_path / "pasted.txt", within_s=0).report

    return run


def log(*messages, time="09:00:00"):
    return "".join(f"Mar  3 {time} oak {message}\n" for message in messages)


def shortenings(text):
    """Yield the text without its leading lines, without its trailing lines, and without each single line."""
    lines = text.splitlines(keepends=True)
    for at in range(len(lines)):
        yield from ("".join(part) for part in (lines[at:], lines[: at + 1], lines[:at] + lines[at + 1 :]))


@pytest.mark.parametrize(
    ("text", "symptom"),
    [
        (QUORUM.format(count=2), "Total votes:"),
        (LINKS, "disconnected"),
        (PEERS, "enabled mtu"),
        (PACEMAKER, "OFFLINE"),
        (UNIT.format("pacemaker", FAILED), "Active:"),
    ],
    ids=["quorum", "links", "peers", "pacemaker", "unit"],
)
def test_a_shortened_output_that_keeps_its_symptom_is_recognised_and_does_not_pass(diagnose, text, symptom):
    codes = {int(diagnose(part).exit_code) for part in set(shortenings(text)) if symptom in part}
    assert codes
    assert codes <= {1, 7}


@pytest.mark.slow
def test_shortening_a_healthy_output_does_not_invent_a_fault(diagnose):
    reports = [diagnose(part) for part in set(shortenings(WHOLE))]
    assert not [report.causes for report in reports if report.causes]
    assert not [report.summary for report in reports if "degraded" in report.summary.impact]
    assert diagnose(WHOLE).exit_code == 0


@pytest.mark.parametrize(
    ("text", "missing"),
    [
        ("Quorate:          Yes\nTotal votes:      3\n", "the expected votes"),
        ("  * Online: [ elm oak ]\n", "the quorum state and the number of configured nodes"),
        (LINKS.removesuffix("\t\tnodeid:  2:\tdisconnected\n"), "some nodes of link 1"),
        ("LINK ID 0 udp\n\taddr\t= 10.0.0.1\n", "the state of link 0"),
        ("   Active: active (running) since Tue\n", "the name of the service"),
    ],
)
def test_the_missing_part_is_named(diagnose, text, missing):
    report = diagnose(text)
    assert report.exit_code == 7
    assert f"the output is shortened and lacks {missing}" in [entry.reason for entry in report.assumptions]


def test_a_link_without_its_title_is_not_attributed_to_the_previous_link():
    facts = read(LINKS.replace("LINK ID 1 udp\n", "")).facts
    assert [(fact.link, fact.lost) for fact in facts[1:]] == [("0", ()), ("", ("2",))]


def test_a_healthy_fragment_does_not_overwrite_the_fragment_of_another_node(diagnose):
    assert diagnose("Quorate:          No\n\n" + WHOLE).exit_code == 1


@pytest.mark.parametrize(
    ("text", "command"),
    [
        ("2: eno1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n", "mcast collect"),
        (UNIT.format("corosync", "active (running)"), "corosync-quorumtool -s"),
        ("Expected votes:   1\nTotal votes:      1\nQuorate:          Yes\n", "corosync-quorumtool -s"),
    ],
)
def test_input_without_evidence_of_health_is_unverified(diagnose, text, command):
    report = diagnose(text)
    assert report.exit_code == 7
    assert command in report.summary.action


@pytest.mark.parametrize(
    ("text", "symptom", "command"),
    [
        (DEAD_LINK.format("eno2"), "eno2 has no carrier", "ethtool eno2"),
        (WHOLE + "eno2   DOWN   10.4.0.1/24\n", "eno2 detects no link", "ethtool eno2"),
        ("eno2: flags=4099<UP,BROADCAST,MULTICAST>  mtu 1500\n", "eno2 has no carrier", "ethtool eno2"),
        (
            "eno2  Link encap:Ethernet\n      UP BROADCAST MULTICAST  MTU:1500  Metric:1\n",
            "eno2 has no carrier",
            "ethtool eno2",
        ),
        (WHOLE + UNIT.format("pve-cluster", FAILED), "pve-cluster service has failed", "-u pve-cluster"),
        (
            WHOLE + "10.4.0.0/24 dev eno2 proto kernel scope link src 10.4.0.1 linkdown\n",
            "eno2 detects no link",
            "ethtool eno2",
        ),
        (
            log("Keepalived_vrrp[9]: Deassigned address 10.4.0.1 from interface eno2"),
            "eno2 lost its own address",
            "ip -br address",
        ),
        (log("pacemaker-based[9]: notice: Node elm state is now lost"), "lost a node", "corosync-quorumtool"),
        ("Daemon Status:\n  pacemaker: activating/enabled\n", "service is activating", "-u pacemaker"),
        (
            log("kernel: eno2: Link is Down", "kernel: bond3: now running without any active interface!"),
            "bond3 lost all its members",
            "/proc/net/bonding/bond3",
        ),
        (
            log("kernel: br1: received packet on eno2 with own address as source address"),
            "its own frames on eno2",
            "bridge link show",
        ),
    ],
)
def test_an_unexplained_symptom_is_named_with_the_next_command(diagnose, text, symptom, command):
    report = diagnose(text)
    assert report.exit_code == 7
    assert symptom in report.summary.cause
    assert command in report.summary.action


def test_an_idle_container_bridge_is_listed_but_does_not_fail_a_healthy_cluster(diagnose):
    report = diagnose(WHOLE + DEAD_LINK.format("docker0"))
    assert report.exit_code == 0
    assert any("docker0" in topic for topic in report.not_checked)


def test_down_interface_is_possible_cause_if_nodes_are_missing(diagnose):
    first = diagnose(PACEMAKER + DEAD_LINK.format("eno2")).causes[0]
    assert (first.key, first.certainty) == ("interface-down", "possible")


def test_only_the_latest_state_of_corosync_counts(diagnose):
    failed, running = UNIT.format("corosync", FAILED), UNIT.format("corosync", "active (running)")
    assert diagnose(running + failed).causes[0].key == "corosync-stopped"
    assert not diagnose(failed + running).causes
    assert not diagnose(failed + WHOLE).causes


def test_the_state_of_another_service_is_not_read():
    assert not read(UNIT.format("nginx", FAILED)).facts


def test_a_field_of_another_command_is_not_absorbed_by_the_quorum_status(diagnose):
    assert diagnose(WHOLE + "MII Status: down\n").exit_code == 7


def test_the_fault_state_of_keepalived_names_the_interface_that_went_down(diagnose):
    messages = ("Netlink reports eno2 down", "(web) Entering FAULT STATE")
    report = diagnose(log(*(f"Keepalived_vrrp[9]: {message}" for message in messages)))
    assert "keepalived's interface eno2 went down" in report.summary.cause


def test_a_bond_is_recognised_by_its_members(diagnose):
    report = diagnose(WHOLE + "Slave Interface: eno1\nMII Status: down\n\nSlave Interface: eno2\n")
    assert report.causes[0].title.endswith("has lost the link of eno1")


@pytest.mark.parametrize(
    ("sequel", "key", "certainty"),
    [
        ("", "host-too-busy", "probable"),
        (log(MEMBERSHIP.format("joined"), time="09:00:05") + WHOLE, "host-too-busy", "probable"),
        (log(ROUTINE, time="09:20:00"), "node-absent", "possible"),
        (PACEMAKER, "node-absent", "possible"),
    ],
    ids=["log ends", "node returns", "log continues", "still offline"],
)
def test_pause_does_not_explain_node_that_never_rejoins(diagnose, sequel, key, certainty):
    first = diagnose(log(PAUSE, TOKEN_LOST, MEMBERSHIP.format("left")) + sequel).causes[0]
    assert (first.key, first.certainty) == (key, certainty)


@pytest.mark.parametrize("has_ended", [False, True])
def test_a_kernel_condition_explains_a_failure_only_while_it_lasts(diagnose, has_ended):
    loop = "kernel: br1: received packet on eno2 with own address as source address"
    text = log(TOKEN_LOST, loop, MEMBERSHIP.format("left")) + log(ROUTINE, time="09:20:00") * has_ended
    cause = next(cause for cause in diagnose(text).causes if cause.key == "bridge-loop")
    assert cause.certainty == ("possible" if has_ended else "probable")


@pytest.mark.parametrize(
    ("context", "interface"),
    [
        ("", "INTERFACE"),
        (log("Keepalived_vrrp[9]: bogus VRRP packet received on ens8 !!!"), "ens8"),
        ("vrrp_instance web {\n  interface ens7\n  virtual_router_id 9\n}\n", "ens7"),
    ],
)
def test_a_command_names_the_interface_of_the_evidence(diagnose, context, interface):
    report = diagnose(context + log("Keepalived_vrrp[9]: (web) received an invalid passwd!"))
    assert report.causes[0].check.command == f"tcpdump -nvi {interface} vrrp"


def test_every_corosync_conf_remedy_explains_how_to_apply_it():
    settings = (
        "corosync.conf",
        "totem.",
        "token timeout",
        "ring0_addr",
        "node list and",
        "transport",
        "corosync link",
    )
    remedies = [
        cause.remedy for cause in KNOWN_CAUSES if cause.fault and any(map(cause.remedy.count, settings))
    ]
    assert remedies
    assert [text for text in remedies if not any(map(text.count, ("start corosync", "cfgtool -R")))] == []

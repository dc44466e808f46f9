"""The diagnosis uses the line that decides a case, and its summary names every fault."""

import pytest

from multicast_harness import diagnose_case
from support.sites.collected_sites import corosync_conf, quorum_status, write_site

CONFIGURATION = "root@n1:~# cat /etc/corosync/corosync.conf\n{}"
FIREWALL = "host-firewall-cluster-port"
LINK_DOWN = "corosync[7]:   [KNET  ] link: host: 2 link: 0 is down"
LEFT = "corosync[7]:   [TOTEM ] A new membership (1.9) was formed. Members left: 2"
JOINED = "corosync[7]:   [TOTEM ] A new membership (1.d) was formed. Members joined: 2"
FENCES = "pacemaker-schedulerd[9]: warning: Cluster node {} will be fenced: peer is no longer part of it"
SURVIVED = "pacemaker-controld[8]: crit: We were allegedly just fenced by n1 for n1!"


def log(*lines, host="n1"):
    return "".join(f"Mar  3 11:{time} {host} {message}\n" for time, message in lines)


def keys(case):
    return [cause.key for cause in case.reading.assessment.faults]


@pytest.fixture
def run(tmp_path):
    def run(text):
        (tmp_path / "paste.txt").write_text(text)
        return diagnose_case(tmp_path / "paste.txt", within_s=0, lab=False)

    return run


@pytest.mark.parametrize(
    ("later", "is_cause"),
    [
        ("", True),
        ("root@n1:~# iptables -D INPUT -s 10.0.0.2 -j DROP\n", False),
        ("root@n1:~# iptables -F\n", False),
        ("root@n1:~# iptables -S\n-P INPUT ACCEPT\n", False),
        ("iptables: Permission denied (you must be root).\n", False),
    ],
)
def test_typed_drop_rule_counts_unless_it_failed_or_is_gone(run, later, is_cause):
    text = CONFIGURATION.format(corosync_conf()) + "root@n1:~# iptables -A INPUT -s 10.0.0.2 -j DROP\n"
    case = run(text + later + "root@n1:~# journalctl -u corosync\n" + log(("00:00", LINK_DOWN)))
    assert (FIREWALL in keys(case)) is is_cause


def test_stale_membership_does_not_excuse_a_port_rule(run):
    text = CONFIGURATION.format(corosync_conf("udpu"))
    text += "root@n1:~# iptables -S\n-A INPUT -p udp --dport 5405 -j DROP\n"
    text += "-A OUTPUT -p udp --sport 5405 -j DROP\n"
    for name, members in (("n1", (1, 2, 3)), ("n2", (2, 3))):
        text += f"root@{name}:~# corosync-quorumtool -s\n{quorum_status(members)}"
    case = run(text)
    assert keys(case) == [FIREWALL]
    assert any("OUTPUT" in command for command in case.reading.faults[0].commands)


@pytest.mark.parametrize(("sender", "is_stale"), [("10.0.0.2", True), ("10.0.0.9", False)])
def test_rejection_of_a_listed_address_blames_the_running_daemon(run, sender, is_stale):
    rejected = log(
        ("00:00", "corosync[7]:   [KNET  ] host: host: 2 has no active links"),
        ("00:01", f"corosync[7]:   [KNET  ] rx: Packet rejected from {sender}:5405"),
    )
    case = run(CONFIGURATION.format(corosync_conf()) + "root@n1:~# journalctl\n" + rejected)
    assert keys(case) == ["address-rejected"]
    assert case.reading.faults[0].kind.remedy.startswith("restart corosync on n1") is is_stale


@pytest.mark.parametrize("is_mutual", [True, False])
def test_only_mutual_fencing_calls_for_a_fencing_delay(run, is_mutual):
    text = log(("00:00", LEFT), ("00:01", FENCES.format("n2")))
    if is_mutual:
        text += log(("00:01", FENCES.format("n1")), host="n2")
    assert ("pcmk_delay_base" in run(text).reading.faults[0].kind.remedy) is is_mutual


def test_node_that_rejoins_before_its_fencing_ends_needs_a_start_delay(run):
    text = log(("00:00", LEFT), ("00:01", FENCES.format("n2")), ("00:30", JOINED))
    cause = run(text + log(("00:40", SURVIVED), host="n2")).reading.faults[0]
    assert "SBD_DELAY_START" in cause.kind.remedy
    assert any(fact.joined for fact in cause.supports[0].facts)


def test_distrusted_quorum_device_is_a_cause(run):
    message = (
        "sbd[4]:    cluster:  warning: set_servant_health: Connected to corosync but quorum using qdevice is "
        "distrusted for SBD as qdevice-sync_timeout (30s) > watchdog-timeout (10s)."
    )
    assert keys(run(log(("00:00", message)))) == ["sbd-distrusts-qdevice"]


@pytest.mark.parametrize(("time", "is_quoted"), [("04:56", True), ("01:00", False)])
def test_summary_quotes_an_error_only_directly_before_the_onset(run, time, is_quoted):
    error = "networking[6]: error: vmbr1: bridge port eno7 does not exist"
    assert ("eno7" in run(log((time, error), ("05:00", LINK_DOWN))).report.summary.cause) is is_quoted


@pytest.mark.parametrize(("last_error", "is_ongoing"), [("00:31", False), ("00:55", True)])
def test_service_errors_end_with_the_recovery(run, last_error, is_ongoing):
    retry = "pmxcfs[5]: [dcdb] notice: cpg_send_message retry 10"
    lines = [("00:00", LEFT), ("00:20", retry), ("00:30", JOINED), (last_error, retry)]
    case = run(log(*lines, ("01:10", "pmxcfs[5]: [status] notice: received log")))
    assert [incident.ongoing for incident in case.reading.facts.timeline.current] == [is_ongoing]


def test_summary_names_an_absent_node_beside_the_cause(tmp_path):
    rules = "*filter\n:INPUT ACCEPT [0:0]\n[9:900] -A INPUT -s 10.0.0.1/32 -j DROP\nCOMMIT\n"
    write_site(tmp_path, partitions=((1,), (2,)), overrides={2: {"iptables-save -c": rules}})
    case = diagnose_case(tmp_path, within_s=0, lab=False)
    assert keys(case) == [FIREWALL]
    assert "n2" in case.report.summary.cause
    assert "n3" in case.report.summary.cause


def test_total_loss_in_omping_is_not_blamed_on_expired_memberships(run):
    text = ""
    for own, peer in (("n1", "n2"), ("n2", "n1")):
        text += f"root@{own}:~# omping -c 30 n1 n2\n"
        for cast, counts in (("  unicast", "30/30/0%"), ("multicast", "30/0/100%")):
            text += f"{peer} : {cast}, xmt/rcv/%loss = {counts}, min/avg/max/std-dev = 0.1/0.1/0.1/0.0\n"
        text += (
            f"root@{own}:~# mcast listen eth0\neth0: listened for 130 s\nIGMP: no querier seen for 130 s\n"
        )
    assert keys(run(text)) == ["all-multicast-filtered"]


@pytest.mark.parametrize(("network", "is_cause"), [("10.0.0", True), ("10.7.0", False)])
def test_hypervisor_that_drops_bridged_vrrp_explains_two_masters(run, network, is_cause):
    text = CONFIGURATION.format(corosync_conf().replace("10.0.0.", "10.8.0."))
    for number in (1, 2):
        text += f"root@lb{number}:~# ip -br address\neth0 UP 10.0.0.{number}/24\n"
        text += f"root@lb{number}:~# journalctl -u keepalived\n"
        text += log(("00:00", "Keepalived_vrrp[5]: (WEB) Entering MASTER STATE"), host=f"lb{number}")
    text += "root@n1:~# ip address\n"
    for index, (name, master) in enumerate(
        (("eno1", "master br0"), ("tap9i0", "master br0"), ("br0", "")), 2
    ):
        text += f"{index}: {name}: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 {master} state UP\n"
    text += f"    inet {network}.9/24 scope global br0\n"
    text += "root@n1:~# sysctl net.bridge\nnet.bridge.bridge-nf-call-iptables = 1\n"
    text += "root@n1:~# iptables -S\n-P INPUT ACCEPT\n-P FORWARD DROP\n-P OUTPUT ACCEPT\n"
    assert ("bridged-forward-drop" in keys(run(text))) is is_cause

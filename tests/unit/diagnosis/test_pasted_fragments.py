"""The opening sentences and the candidate causes for short pasted fragments."""

import pytest

from _mcast_site.api.diagnosing import diagnose_case

UNLOADING = "corosync[7]:   [SERV  ] Unloading all Corosync service engines."
UNIT_FAILED = "systemd[1]: corosync.service: Failed with result 'exit-code'."
RETRANSMIT = "corosync[7]:   [TOTEM ] Retransmit List: 4a"
PEER_STOPS = "corosync[7]:   [CFG   ] Node 3 was shut down by sysadmin"
LINK_DOWN = "corosync[7]:   [KNET  ] link: host: 2 link: 0 is down"


@pytest.fixture
def diagnose(tmp_path):
    def run(text):
        (tmp_path / "pasted.txt").write_text(text)
        return diagnose_case(tmp_path / "pasted.txt", within_s=0).report

    return run


def log(*messages, time="09:00:00"):
    return "".join(f"Mar  3 {time} oak {message}\n" for message in messages)


def keys(causes):
    return [cause.key for cause in causes]


def test_nodes_that_report_each_other_as_offline_are_both_running(diagnose):
    view = "Node List:\n  * Node {}: UNCLEAN (offline)\n  * Online: [ {} ]\n\n"
    report = diagnose(view.format("elm", "oak") + view.format("oak", "elm"))
    assert report.summary.impact == "The cluster is degraded: elm and oak are each alone."
    assert report.causes[0].key == "host-firewall-cluster-port"
    assert "node-absent" not in keys(report.causes)
    assert "nft list ruleset" in report.summary.action


def test_a_cluster_that_cannot_form_has_several_candidates(diagnose):
    message = (
        "Totem is unable to form a cluster because of an operating system or network fault (reason: totem is "
        "continuously in gather state). The most common cause of this message is that the local firewall is "
        "configured improperly."
    )
    report = diagnose(log(f"corosync[7]:   [MAIN  ] {message}"))
    assert set(keys(report.causes[:3])) == {"host-firewall-cluster-port", "interface-down", "address-missing"}
    assert {cause.certainty for cause in report.causes} == {"possible"}


@pytest.mark.parametrize(
    ("messages", "key"),
    [
        (
            (
                (
                    "corosync[7]:   [CMAP  ] Received config version (9) is different than my config "
                    "version (8)! Exiting"
                ),
                UNLOADING,
            ),
            "config-mismatch",
        ),
        (("corosync[7]:   [TOTEM ] The network interface is down.", UNLOADING), "on-loopback"),
        ((UNLOADING, UNIT_FAILED), "node-crashed"),
    ],
)
def test_unloading_next_to_an_error_is_not_a_planned_shutdown(diagnose, messages, key):
    report = diagnose(log(*messages))
    assert keys(report.causes) == [key]
    assert "planned-restart" not in keys(report.notes)


def test_a_requested_shutdown_stays_planned_if_the_unit_then_fails(diagnose):
    report = diagnose(log("corosync[7]:   [MAIN  ] Node was shut down by a signal", UNLOADING, UNIT_FAILED))
    assert (keys(report.causes), keys(report.notes)) == ([], ["planned-restart"])


@pytest.mark.parametrize(
    ("count", "time", "exit_code"),
    [(1, "07:00:00", 7), (9, "07:00:00", 1), (1, "08:59:00", 1)],
)
def test_only_old_isolated_retransmits_before_a_shutdown_are_a_note(diagnose, count, time, exit_code):
    assert diagnose(log(*[RETRANSMIT] * count, time=time) + log(PEER_STOPS)).exit_code == exit_code


@pytest.mark.parametrize(
    ("route", "is_diverted"),
    [
        ("192.168.7.2 dev wg0 table 51820 src 10.9.0.1", True),
        ("10.9.0.2 dev wg0 src 10.9.0.1", False),
        ("192.168.7.2 dev eth0 src 192.168.7.1", False),
    ],
)
def test_an_overlay_that_captures_an_outside_address_is_a_candidate(diagnose, route, is_diverted):
    report = diagnose(f"{log(LINK_DOWN)}\n# ip route get {route.split()[0]}\n{route} uid 0\n    cache\n")
    assert ("no-route" in keys(report.causes)) is is_diverted


@pytest.mark.parametrize(
    ("message", "key", "action"),
    [
        ("Keepalived_vrrp: receive a 1 auth, expecting 0!", "vrrp-settings-differ", "tcpdump"),
        ("Keepalived_vrrp[8]: (web) received an invalid passwd!", "vrrp-settings-differ", "tcpdump"),
        (
            "corosync[7]:   [TOTEM ] Received message has invalid digest... ignoring.",
            "crypto-mismatch",
            "tcpdump",
        ),
        ("pmxcfs[9]: [main] crit: Unable to resolve node name 'oak'", "node-name-unresolved", "/etc/hosts"),
        ("watchdog-mux[5]: client watchdog expired", "self-fenced", "journalctl"),
    ],
)
def test_suggested_action_matches_logged_error(diagnose, message, key, action):
    report = diagnose(log(message))
    assert report.causes[0].key == key
    assert action in report.summary.action


@pytest.mark.parametrize("mask", ["...", "\u2026", "xxxx", "****", "PID"])
@pytest.mark.parametrize("prefix", ["", "Mar  3 09:00:00 oak "])
def test_masked_process_id_does_not_change_the_cause(diagnose, prefix, mask):
    message = "[CMAP  ] Received config version (5) is different than my config version (4)! Exiting\n"
    expected = keys(diagnose(f"{prefix}corosync[7]: {message}").causes)
    assert expected
    assert keys(diagnose(f"{prefix}corosync[{mask}]: {message}").causes) == expected


@pytest.mark.parametrize(("node", "is_fenced"), [("elm", True), ("ash", False)])
def test_recovery_of_a_service_shows_that_its_node_was_fenced(diagnose, node, is_fenced):
    text = log("pve-ha-crm[4]: node 'elm': state changed from 'unknown' => 'fence'")
    text += log(
        f"pve-ha-crm[4]: recover service 'vm:1' from fenced node '{node}' to node 'oak'", time="09:01:00"
    )
    text += log(RETRANSMIT, time="15:00:00")
    assert ("elm was fenced" in diagnose(text).summary.cause) is is_fenced


def quorum_status(*, size, present, expected):
    """Return the node list of a cluster, and the status of a partition without quorum."""
    nodes = "".join(
        f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in range(1, size + 1)
    )
    members = "".join(f"         {n}          1 n{n}{' (local)' * (n == 1)}\n" for n in range(1, present + 1))
    return (
        f"root@n1:~# cat /etc/corosync/corosync.conf\ntotem {{\nversion: 2\n}}\nnodelist {{\n{nodes}}}\n"
        f"root@n1:~# corosync-quorumtool -s\nQuorum information\n------------------\nNodes: {present}\n"
        f"Quorate: No\n\nVotequorum information\n----------------------\nExpected votes: {expected}\n"
        f"Total votes: {present}\n\nMembership information\n----------------------\n"
        f"    Nodeid      Votes Name\n{members}"
    )


@pytest.mark.parametrize(
    ("size", "present", "expected", "is_named"), [(3, 2, 4, True), (3, 1, 4, False), (4, 2, 4, False)]
)
def test_surplus_expected_votes_are_named_if_they_cost_the_quorum(
    diagnose, size, present, expected, is_named
):
    report = diagnose(quorum_status(size=size, present=present, expected=expected))
    assert any("votes are expected" in entry.reason for entry in report.assumptions) is is_named


@pytest.mark.parametrize(("present", "condition"), [(2, "down"), (1, "degraded")])
def test_cluster_is_down_only_if_the_unseen_nodes_are_a_minority(diagnose, present, condition):
    report = diagnose(quorum_status(size=3, present=present, expected=4))
    assert report.summary.impact.startswith(f"The cluster is {condition}")

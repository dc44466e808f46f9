"""The opening sentences and the candidate causes for short pasted fragments."""

import pytest
from multicast_harness._internal.api.diagnosing import diagnose_case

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

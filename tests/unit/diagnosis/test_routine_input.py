"""Uneventful log lines do not hide a working cluster, and advice requests only what the input lacks."""

from dataclasses import replace

import pytest

from _mcast.errors import ExitCode
from _mcast_site.diagnosis.advice import with_missing_commands
from _mcast_site.diagnosis.cause_types import Cause, FaultSite
from _mcast_site.diagnosis.causes import CAUSES_BY_KEY
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.placeholders import with_real_names
from _mcast_site.facts import switch_state as s
from _mcast_site.facts.host_multicast import HostAddress
from multicast_harness import diagnose_case

SELECTED = "chronyd[5]: Selected source 10.0.0.9"
STOPPED = "systemd[1]: Stopped pacemaker.service - Pacemaker High Availability Cluster Manager."
OUTAGE = (
    "Mar  3 11:00:00 n1 corosync[7]:   [KNET  ] link: host: 2 link: 0 is down\n"
    "Mar  3 11:00:04 n1 corosync[7]:   [TOTEM ] A new membership (1.9) was formed. Members left: 2\n"
    "Mar  3 11:00:04 n1 corosync[7]:   [QUORUM] Members[1]: 1\n"
    "Mar  3 11:00:20 n1 corosync[7]:   [KNET  ] rx: host: 2 link: 0 is up\n"
    "Mar  3 11:00:21 n1 corosync[7]:   [TOTEM ] A new membership (1.d) was formed. Members joined: 2\n"
    "Mar  3 11:00:21 n1 corosync[7]:   [QUORUM] Members[2]: 1 2\n"
)


def status(members=2):
    return (
        "root@n1:~# date\nMon Mar  3 12:00:00 UTC 2025\n"
        "root@n1:~# corosync-quorumtool -s\nQuorum information\n------------------\n"
        f"Date:             Mon Mar  3 12:00:00 2025\nNodes:            {members}\n"
        "Quorate:          Yes\n\nVotequorum information\n"
        f"----------------------\nExpected votes:   2\nTotal votes:      {members}\n"
    )


def log(*messages, time="10:00:00"):
    return "".join(f"Mar  3 {time} n1 {message}\n" for message in messages)


def cause_at(key, **site):
    return Cause(kind=CAUSES_BY_KEY[key], score=3, supports=(), against=(), sites=(FaultSite(**site),))


@pytest.fixture
def run(tmp_path):
    def run(**outputs):
        for name, text in outputs.items():
            (tmp_path / f"{name}.txt").write_text(text)
        return diagnose_case(tmp_path, within_s=0, lab=False)

    return run


@pytest.mark.parametrize(
    "journal",
    [
        log(SELECTED),
        log("inventory[9]: Uploaded 12 records", "systemd[1]: Mounted /boot."),
        log("pvescheduler[8]: INFO: starting new backup job: vzdump 100 --mailnotification failure"),
        log(STOPPED, STOPPED.replace("Stopped", "Started")),
        log(
            "systemd[1]: Stopped corosync.service - Corosync Cluster Engine.",
            "corosync[7]:   [MAIN  ] Corosync Cluster Engine 3.1.7 starting up",
        ),
    ],
)
def test_uneventful_lines_pass_only_with_the_status_of_a_whole_cluster(run, journal):
    assert run(journal=journal).report.exit_code is not ExitCode.PASSED
    assert run(status=status(members=1)).report.exit_code is not ExitCode.PASSED
    report = run(status=status()).report
    assert (report.exit_code, report.coinciding) == (ExitCode.PASSED, ())


@pytest.mark.parametrize(
    "journal",
    [
        log("chronyd[5]: Can't synchronise: no selectable sources"),
        log("inventory[9]: <warn> the queue is long"),
        log("multipathd[9]: path sdb is offline"),
        log("monitor[9]: the cluster is not quorate"),
        log("systemd-networkd[9]: eno1: Lost carrier"),
        log("avahi-daemon[9]: Withdrawing address record for 10.0.0.1 on eno1."),
        log("kernel: PM: suspend entry (deep)"),
        log("kernel: igb 0000:03:00.0 eno1: something new"),
        log("corosync[7]:   [TOTEM ] something new"),
        log("watchdog-mux[7]: something new"),
        log(STOPPED.replace("Stopped", "Started"), STOPPED),
        log(STOPPED) + log(STOPPED.replace("Stopped", "Started")).replace("n1", "n2"),
        "frobnicator 17 = 4\n",
    ],
)
def test_suspect_lines_prevent_a_pass_despite_a_whole_cluster(run, journal):
    report = run(status=status(), journal=log(SELECTED) + journal).report
    assert report.exit_code in {ExitCode.UNVERIFIED, ExitCode.FAILED}


def test_uneventful_lines_remain_unexplained_if_an_incident_is_logged(run):
    case = run(status=status(), journal=log(SELECTED) + OUTAGE)
    assert case.report.exit_code is ExitCode.FAILED
    assert 1 in [entry.line for entry in case.reading.unexplained]


@pytest.mark.parametrize(
    ("state", "exit_code"),
    [
        ("disabled/running", ExitCode.PASSED),
        ("enabled/running", ExitCode.PASSED),
        ("enabled/stopped", ExitCode.UNVERIFIED),
        ("enabled/running (pending changes)", ExitCode.UNVERIFIED),
    ],
)
def test_pve_firewall_status_passes_unless_its_rules_are_out_of_date(run, state, exit_code):
    text = f"{status()}root@n1:~# pve-firewall status\nStatus: {state}\n"
    assert run(status=text).report.exit_code is exit_code


def test_coinciding_events_omit_distant_lines_dates_and_separators(run):
    before = log("disk[3]: error: old") + log("disk[3]: error: new", time="10:59:55")
    report = run(status=status(), journal=f"{before}{OUTAGE}-- Reboot --\n").report
    assert [event.before_onset_s for event in report.coinciding] == [5]


@pytest.mark.parametrize("has_recovered", [True, False])
def test_the_state_of_a_path_is_requested_only_while_it_may_be_broken(run, has_recovered):
    report = run(journal=OUTAGE, **({"status": status()} if has_recovered else {})).report
    assert report.causes[0].key == "link-down"
    assert (report.causes[0].check is None) is has_recovered
    assert (report.distinguish is None) is has_recovered


@pytest.mark.parametrize(
    ("time", "other", "is_requested"),
    [
        ("10:00:00", "CRON[2]: (root) CMD (true)", False),
        ("10:00:00", SELECTED, True),
        ("10:59:00", "CRON[2]: (root) CMD (true)", True),
    ],
    ids=["complete", "filtered", "too short"],
)
def test_the_journal_is_requested_unless_it_covers_the_incident(run, time, other, is_requested):
    facts = run(journal=log("systemd[1]: Mounted /boot.", other, time=time) + OUTAGE).reading.facts
    cause = with_missing_commands(cause_at("address-removed", host="n1"), facts)
    assert bool(cause.kind.command) is is_requested


@pytest.mark.parametrize(
    ("switch", "port", "at", "is_requested"),
    [
        ("sw1", "Gi1/0/2", "on sw1", False),
        ("sw1", "Gi1/0/3", "on sw1", True),
        ("sw2", "Gi1/0/2", "on sw1", True),
        ("sw1", "Gi1/0/2", "twice on sw1", True),
    ],
)
def test_switch_output_is_requested_unless_it_covers_the_port(switch, port, at, is_requested):
    facts = [
        s.PortStatus(where=switch, port=port, state=s.PortState.UP),
        s.PortCounters(where=switch, port=port, input_errors=0),
    ]
    cause = cause_at("port-link-lost", switch="sw1", port="GigabitEthernet1/0/2")
    cause = replace(cause, kind=replace(cause.kind, at=at))
    assert bool(with_missing_commands(cause, FactIndex(facts)).kind.command) is is_requested


def test_ethtool_names_the_adapter_instead_of_its_bridge(run):
    conf = "totem {\nversion: 2\n}\nnodelist {\nnode {\nname: n1\nnodeid: 1\nring0_addr: 10.0.0.1\n}\n}\n"
    facts = [*run(conf=conf).reading.facts, HostAddress(where="n1", interface="vmbr0", address="10.0.0.1")]
    cause = with_real_names(cause_at("carrier-lost", host="n1", interface="eno1"), FactIndex(facts))
    assert cause.kind.command.startswith("ethtool eno1;")

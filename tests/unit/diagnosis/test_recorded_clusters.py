"""The diagnosis of recordings from real clusters, including those with a removed node or quorum device."""

import re

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.case.reading import apply_rules, require_health
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.observed_state import observed_faults
from tests.recordings import extract

HA_STATUS = """\
root@n1:~# ha-manager status
quorum OK
master n1 (active, Thu Dec 31 00:02:30 2026)
lrm n1 (active, Thu Dec 31 00:02:30 2026)
lrm {lost} (old timestamp - dead?, Thu Dec 31 00:02:01 2026)
service vm:101 ({owner})
"""


def diagnose(folder):
    return require_health(apply_rules(load_site([folder]).outputs()))


def edit(path, pattern, replacement):
    text, count = re.subn(pattern, replacement, path.read_text(), flags=re.MULTILINE)
    assert count
    path.write_text(text)


@pytest.mark.parametrize("case", ["healthy-after-reboots", "node-removed"])
def test_healthy_cluster_has_no_fault_and_no_unexplained_line(tmp_path, case):
    reading = diagnose(extract("proxmox", tmp_path, case))
    assert (reading.exit_code, reading.faults, reading.unexplained) == (ExitCode.PASSED, (), ())


@pytest.mark.slow
@pytest.mark.parametrize("case", ["healthy-after-reboots", "node-removed"])
def test_diagnose_command_passes_a_healthy_cluster(tmp_path, capsys, case):
    folder = extract("proxmox", tmp_path, case)
    assert execute(["diagnose", str(folder), "--no-lab", "--within", "600"]) is ExitCode.PASSED
    assert "degraded" not in capsys.readouterr().out


@pytest.mark.parametrize(
    ("case", "key", "devices"),
    [
        ("cable-pulled-fenced", "interface-down", {"pve2"}),
        ("cluster-fw-latent", "host-firewall-cluster-port", {"pve1", "pve2", "pve3"}),
        ("host-fw-catch-all", "host-firewall-cluster-port", {"pve2"}),
        ("missed-config-version", "config-mismatch", {"pve2"}),
    ],
)
def test_injected_fault_is_the_first_cause(tmp_path, case, key, devices):
    first = diagnose(extract("proxmox", tmp_path, case)).faults[0]
    assert (first.key, set(first.devices), first.doubtful) == (key, devices, False)


def test_rollouts_and_a_removal_leave_only_the_earlier_isolation(tmp_path):
    reading = diagnose(extract("proxmox", tmp_path, "healthy-idle-node"))
    timeline = reading.facts.timeline
    (incident,) = timeline.current
    assert (incident.trigger.kind, incident.nodes) == (EventKind.LINK_DOWN, ("pve2",))
    assert not any(incident.ongoing for incident in timeline.incidents)
    assert all(cause.doubtful for cause in reading.faults)
    assert not reading.unexplained


def test_rejected_reload_without_a_restart_remains_a_fault(tmp_path):
    folder = extract("corosync", tmp_path, "stopped-and-removed")
    with (folder / "n1/corosync.log").open("a") as log:
        log.write(
            "2026-12-31T00:02:20+0000 n1 corosync[9]:   [TOTEM ] new config has different address for link 0 "
            "(addr changed from 10.9.0.1 to 10.8.0.1). Internal value was NOT changed.\n"
        )
    assert diagnose(folder).faults[0].key == "corosync-config-invalid"


@pytest.mark.parametrize("case", ["stopped-and-removed", "removed-while-running", "killed-and-removed"])
def test_removed_node_is_not_a_fault(tmp_path, case):
    folder = extract("corosync", tmp_path, case)
    reading = diagnose(folder)
    assert reading.exit_code is ExitCode.PASSED
    assert not any(incident.ongoing for incident in reading.facts.timeline.incidents)
    assert not observed_faults(reading.material, size=len(reading.facts.traffic.nodes), imported=set())


@pytest.mark.parametrize(("peer", "passes"), [(1, True), (2, False)])
def test_earlier_start_on_loopback_is_harmless_only_without_peers(tmp_path, peer, passes):
    folder = extract("corosync", tmp_path, "stopped-and-removed")
    messages = (
        "[TOTEM ] Initializing transport (Kronosnet).",
        "[TOTEM ] Configured link number 0: local addr: 127.0.0.1, port=5405",
        f"[KNET  ] host: host: {peer} has no active links",
        "[TOTEM ] A new membership (1.1) was formed. Members joined: 1",
        "[QUORUM] Members[1]: 1",
        "[MAIN  ] Completed service synchronization, ready to provide service.",
        "[MAIN  ] Node was shut down by a signal",
    )
    earlier = "".join(
        f"2026-12-30T23:59:0{n}+0000 n1 corosync[8]: {text}\n" for n, text in enumerate(messages)
    )
    edit(folder / "n1/corosync.log", r"\A", earlier)
    assert (diagnose(folder).exit_code is ExitCode.PASSED) is passes


def test_stopped_node_in_the_node_list_is_a_fault(tmp_path):
    first = diagnose(extract("corosync", tmp_path, "node-stopped")).faults[0]
    assert (first.key, first.devices) == ("node-absent", ("n5",))


def test_failure_long_before_the_removal_remains_an_incident(tmp_path):
    folder = extract("corosync", tmp_path, "killed-and-removed")
    edit(folder / "n1/corosync.log", r"^2026-12-31T00:03:11(?=.*reload)", "2026-12-31T00:09:11")
    edit(folder / "n1/corosync.log", r"^.*T00:02:34.*reload.*\n", "")
    assert diagnose(folder).exit_code is ExitCode.FAILED


@pytest.mark.parametrize(
    ("configuration", "passes"), [("stopped-and-removed", True), ("node-stopped", False), (None, False)]
)
def test_node_that_left_is_removed_only_if_a_node_list_lacks_it(tmp_path, configuration, passes):
    recordings = extract("corosync", tmp_path / "recordings")
    folder = tmp_path / "case"
    folder.mkdir()
    keys = (recordings / "stopped-and-removed/n1/state.txt").read_text().splitlines(keepends=True)
    (folder / "members.txt").write_text("".join(line for line in keys if line.startswith("runtime.members")))
    if configuration:
        (folder / "corosync.conf").write_text((recordings / configuration / "n1/corosync.conf").read_text())
    assert (diagnose(folder).exit_code is ExitCode.PASSED) is passes


@pytest.mark.parametrize(
    ("lost", "owner", "passes"),
    [("n5", "n1, started", True), ("n5", "n5, freeze", False), ("n4", "n1, started", False)],
)
def test_lost_lrm_is_harmless_only_on_a_removed_node_without_services(tmp_path, lost, owner, passes):
    folder = extract("corosync", tmp_path, "stopped-and-removed")
    (folder / "n1/ha.txt").write_text(HA_STATUS.format(lost=lost, owner=owner))
    assert (diagnose(folder).exit_code is ExitCode.PASSED) is passes


@pytest.mark.parametrize("is_configured", [False, True])
def test_leftover_qdevice_flag_is_harmless_unless_a_device_is_configured(tmp_path, is_configured):
    folder = extract("corosync", tmp_path, "device-removed")
    (folder / "n1/corosync.log").unlink()
    status = folder / "n1/state.txt"
    edit(status, r"^(Flags: +Quorate)", r"\1 Qdevice")
    edit(status, r"^( +\d +1) (n\d)", r"\1  NA,NV,NMW \2")
    edit(status, r"NMW n4$", "NMW n4\n         0          0            Qdevice (votes 0)")
    if is_configured:
        device = "device {\nmodel: net\nnet {\nhost: 10.9.0.100\n}\n}"
        edit(folder / "n1/corosync.conf", r"corosync_votequorum$", rf"\g<0>\n{device}")
    keys = [cause.key for cause in diagnose(folder).faults]
    assert ("qdevice-no-vote" in keys) if is_configured else not keys

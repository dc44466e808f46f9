"""The diagnosis, its fix and the rehearsal start from the state that the archives record."""

import json
import shutil
from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast_site.case.site_needs import SiteNeeds
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.evidence import read_evidence
from _mcast_site.changes.needs.start_state import start_comparison
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import FilePatch, SiteChange
from _mcast_site.model.patches import find_hunks
from _mcast_site.rollouts.procedures.recorded_state import with_recorded_state
from multicast_harness import diagnose_case, rehearse, write_fix
from support.sites import collected_sites
from support.sites.collected_sites import INTERFACES, NODES, WORKING, write_site

pytestmark = pytest.mark.slow

HOOK = " post-up /usr/local/sbin/notify\n"
RULES_FILE = "/etc/iptables/rules.v4"
RULES = "*filter\n:INPUT DROP [0:0]\n-A INPUT -i lo -j ACCEPT\n-A INPUT -i eno1 -j ACCEPT\n"
RULES += "-A INPUT -i eno2 -j ACCEPT\nCOMMIT\n"
N3_ALONE = [(1, 2), (3,)]


@pytest.fixture(autouse=True)
def _in_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def interfaces(number, *, on_management="", on_cluster=""):
    management = f"auto eno1\niface eno1 inet static\n address 10.9.0.{number}/24\n{on_management}"
    return f"{management}auto eno2\niface eno2 inet static\n address 10.0.0.{number}/24\n{on_cluster}"


def node(number, *, cluster_card="eno2", mtu=1500, **lines):
    """Return the files and listings of a node. A cluster card with another name is down."""
    loopback = {"family": "inet", "local": "127.0.0.1", "prefixlen": 8, "scope": "host"}
    links = [{"ifname": "lo", "flags": ["LOOPBACK", *WORKING], "mtu": 65536, "addr_info": [loopback]}]
    routes = ""
    cards = (("eno3", ""), ("eno1", "10.9.0"), (cluster_card, "10.0.0" if cluster_card == "eno2" else ""))
    for index, (name, subnet) in enumerate(cards):
        link = {"ifname": name, "flags": [], "mtu": 1500, "addr_info": [], "link_type": "ether"}
        link["address"] = f"02:00:00:00:0{number}:0{index}"
        if subnet:
            address = {"family": "inet", "local": f"{subnet}.{number}", "prefixlen": 24, "scope": "global"}
            link |= {"flags": WORKING, "addr_info": [address], "mtu": mtu if name == "eno2" else 1500}
            routes += f"{subnet}.0/24 dev {name} proto kernel scope link src {subnet}.{number}\n"
        links.append(link)
    return {
        INTERFACES: interfaces(number, **lines),
        "ip -j -d -s -s link show": json.dumps(links),
        "ip -j address show": json.dumps(links),
        "ip route show table all": routes,
    }


def write_nodes(folder, partitions=(NODES,), transport="knet", **nodes):
    overrides = {number: nodes.get(f"n{number}") or node(number) for number in NODES}
    return write_site(folder / "old", partitions, overrides, transport)


def codes(result):
    return {entry.code for entry in result.assumptions}


def doubted_lines(rehearsal):
    return [finding.text for finding in rehearsal.unapplied if finding.file]


# --- hooks --------------------------------------------------------------------------------------------------


def test_hook_that_has_run_is_only_an_assumption_of_a_healthy_cluster(tmp_path):
    case = diagnose_case([write_nodes(tmp_path, n3=node(3, on_management=HOOK))], lab=False)
    assert case.exit_code is ExitCode.PASSED
    assert any(entry.file.endswith(INTERFACES) and entry.line == 4 for entry in case.report.assumptions)


def test_hook_remains_a_doubt_if_the_archive_lacks_the_firewall(tmp_path):
    old = write_nodes(tmp_path, n3=node(3, on_management=HOOK))
    manifest = json.loads((old / "n3/manifest.json").read_text())
    manifest["items"] = [item for item in manifest["items"] if "iptables" not in item["path"]]
    (old / "n3/manifest.json").write_text(json.dumps(manifest))
    (old / "n3/commands/iptables-save_-c").unlink()
    assert diagnose_case([old], lab=False).exit_code is ExitCode.UNVERIFIED


@pytest.mark.parametrize(
    ("place", "running_mtu", "is_doubt"),
    [("on_management", 1400, False), ("on_cluster", 1400, True), ("on_management", 1300, True)],
    ids=["other card", "same card", "state differs from the file"],
)
def test_hook_is_a_doubt_of_a_rollout_only_if_it_may_affect_the_path(tmp_path, place, running_mtu, is_doubt):
    lines = {"on_management": "", "on_cluster": " mtu 1400\n"}
    lines[place] += HOOK
    old = write_nodes(tmp_path, n3=node(3, mtu=running_mtu, **lines))
    fixed = interfaces(3, **lines).replace("1400", "1500")
    new = collected_sites.write_fix(tmp_path / "new", {f"n3{INTERFACES}": fixed})
    assert any("post-up" in text for text in doubted_lines(rehearse(old, new, lab=False))) is is_doubt


# --- renamed cards ------------------------------------------------------------------------------------------


def test_renamed_card_is_replaced_in_the_network_and_firewall_files_of_its_node(tmp_path):
    n3 = node(3, cluster_card="eno2np1") | {RULES_FILE: RULES, "iptables-save -c": RULES}
    case = diagnose_case([write_nodes(tmp_path, N3_ALONE, n3=n3)], lab=False)

    assert [cause.key for cause in case.reading.assessment.faults] == ["adapter-renamed"]
    assert {(edit.device, edit.path) for edit in case.change.edits} == {
        ("n3", INTERFACES),
        ("n3", RULES_FILE),
    }
    written = write_fix(case.change, "new")
    rehearsal = rehearse(written.old, written.new, lab=False)
    assert {after for _title, _before, after in rehearsal.need_states} == {"healthy"}
    assert AssumptionCode.START_MISMATCH not in codes(rehearsal)
    assert not doubted_lines(rehearsal)


def test_card_without_evidence_gets_neither_a_patch_nor_a_replica(tmp_path):
    case = diagnose_case([write_nodes(tmp_path, N3_ALONE, n3=node(3, cluster_card="enp5s0"))])
    assert "adapter-renamed" not in [cause.key for cause in case.report.causes]
    assert all(name in case.report.summary.action for name in ("eno3", "enp5s0"))
    assert case.replication.investigation is None
    assert case.change is None or case.change.obstacles


# --- needs --------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("address", "impairs_need"), [("10.9.0.3", False), ("10.9.0.1", True)])
def test_fix_for_the_ring_must_not_harm_a_subnet_that_the_cluster_does_not_use(
    tmp_path, address, impairs_need
):
    faulty = interfaces(3).replace("10.0.0.3", "10.0.0.33")
    old = write_nodes(tmp_path, N3_ALONE, n3=node(3) | {INTERFACES: faulty})
    needs = SiteNeeds(load_site([old]))
    hunks = find_hunks(faulty, interfaces(3).replace("10.9.0.3", address))
    patch = FilePatch(device="n3", file=f"{old}/n3/files{INTERFACES}", path=INTERFACES, hunks=hunks)
    effect = needs.restored_needs(apply_change(SiteChange(edits=(patch,)), needs.site))
    assert (effect.impairs_need, "link0" in effect.needs) == (impairs_need, not impairs_need)


@pytest.mark.parametrize(
    ("running_mtu", "unmet"), [(1500, []), (1400, ["link0"])], ids=["pending", "applied"]
)
def test_error_in_a_file_breaks_a_need_only_if_the_host_has_applied_it(tmp_path, running_mtu, unmet):
    old = write_nodes(tmp_path, transport="udpu", n3=node(3, mtu=running_mtu, on_cluster=" mtu 1400\n"))
    assert list(SiteNeeds(load_site([old])).unmet) == unmet


# --- the start of a rehearsal -------------------------------------------------------------------------------


def start_of(folder):
    site = load_site([folder])
    return with_recorded_state(resolve_versions([site, site]), site).states[0], site


@pytest.mark.parametrize(
    ("entry", "off"),
    [("FAILED", {"n3"}), ("lladdr 02:00:00:00:03:02 REACHABLE", set())],
    ids=["off", "answers"],
)
def test_node_without_an_archive_is_off_only_if_it_does_not_answer(tmp_path, entry, off):
    n1 = node(1) | {"ip neigh show": f"10.0.0.3 dev eno2 {entry}\n"}
    old = write_nodes(tmp_path, N3_ALONE, n1=n1)
    shutil.rmtree(old / "n3")
    start, _ = start_of(old)
    assert start.off == off == start.files.keys() - start.running.keys()


@pytest.mark.parametrize(("mtu", "agrees"), [(1400, True), (1500, False)])
def test_stalled_ring_agrees_with_a_start_that_loses_large_packets(tmp_path, monkeypatch, mtu, agrees):
    n3 = node(3, mtu=mtu, on_cluster=f" mtu {mtu}\n")
    start, site = start_of(write_nodes(tmp_path, transport="udpu", n3=n3))
    evidence = read_evidence(site)
    stalled = replace(evidence, symptom=replace(evidence.symptom, is_stalled=True))
    monkeypatch.setattr(start_comparison, "read_evidence", lambda _site: stalled)
    mismatches = start_comparison.start_mismatches(Assessment(start), site, keeps_connections=False)
    assert (not mismatches) is agrees

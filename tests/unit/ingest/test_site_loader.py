"""``import``, ``diagnose`` and ``check-change`` use, ignore and parse the same files."""

from collections import Counter

import pytest

from _mcast.output import PAGE
from _mcast_site.ingest import file_parser
from _mcast_site.ingest.load import load_site
from multicast_harness import check_change, diagnose_case, import_configurations

SWITCH = "hostname sw1\nvlan 10\n" + "".join(
    f"interface GigabitEthernet1/0/{n}\n description n{n}\n"
    " switchport mode access\n switchport access vlan 10\n"
    for n in (1, 2, 3)
)
SHUT = f"{SWITCH} shutdown\n"
COROSYNC = (
    "totem {\n  version: 2\n  cluster_name: c\n  transport: knet\n  token: 3000\n}\nnodelist {\n"
    + "".join(
        f"  node {{\n    name: n{n}\n    nodeid: {n}\n    ring0_addr: 10.0.0.{n}\n  }}\n" for n in (1, 2, 3)
    )
    + "}\nquorum {\n  provider: corosync_votequorum\n}\n"
)
NO_QUORUM = """\
root@n1:~# corosync-quorumtool -s
Quorum information
------------------
Quorum provider:  corosync_votequorum
Nodes:            1
Node ID:          1
Quorate:          No
"""
UCI = "config interface 'lan'\n\toption proto 'static'\n"


@pytest.fixture
def site(tmp_path, monkeypatch):
    """Return a function that writes a healthy site with additional files to a folder."""
    monkeypatch.chdir(tmp_path)

    def write(files, folder="site"):
        for name, text in {"sw1.cfg": SWITCH, "corosync.conf": COROSYNC, **files}.items():
            path = tmp_path / folder / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        return folder

    return write


def reports(folder, name):
    """Return the reasons that each command gives about a file, and the causes that the diagnosis finds."""
    case = diagnose_case(folder)
    found = {
        "import": import_configurations([folder]).scenario.assumptions,
        "diagnose": (*case.report.assumptions, *case.reading.unexplained),
        "check-change": check_change(folder, folder).result.assumptions,
    }
    reasons = {
        command: {entry.reason for entry in entries if entry.file == f"{folder}/{name}"}
        for command, entries in found.items()
    }
    return reasons, [cause.key for cause in case.reading.faults]


@pytest.mark.parametrize("name", ["sw1.cfg.bak", "sw1.cfg~", "sw1.old", "README.md", "diagram.svg"])
def test_old_copy_or_document_is_ignored_and_reported_by_every_command(site, name):
    reasons, causes = reports(site({name: SHUT}), name)
    assert len(reasons["import"]) == 1
    assert reasons["import"] == reasons["diagnose"] == reasons["check-change"]
    assert not causes


def test_old_copy_is_read_if_the_user_names_it(site):
    folder = site({"sw1.cfg.bak": SHUT})
    files = [f"{folder}/sw1.cfg.bak", f"{folder}/corosync.conf"]
    assert diagnose_case(files, within_s=0).reading.faults
    assert [found.coverage.source for found in load_site(files).switches] == files[:1]


@pytest.mark.parametrize("text", ["", "Hello\n", UCI], ids=["empty", "prose", "unsupported"])
def test_unusable_file_is_reported_with_the_same_reason_by_every_command(site, text):
    reasons, _ = reports(site({"sw2.cfg": text}), "sw2.cfg")
    assert len(reasons["import"]) == 1
    assert reasons["import"] == reasons["check-change"]
    assert reasons["import"] <= reasons["diagnose"]


@pytest.mark.parametrize(
    ("name", "text"),
    [("a.scenario.yaml", "scenario: a\n"), ("case.html", f"<html>{PAGE.mark}\n{SHUT}"), ("a.md5", "0 a\n")],
)
def test_output_of_an_earlier_run_affects_no_command(site, name, text):
    reasons, causes = reports(site({name: text}), name)
    assert not reasons["import"]
    assert not reasons["check-change"]
    assert not causes


@pytest.mark.parametrize("name", ["status.txt", "ticket.md"])
def test_fault_in_command_output_is_seen_by_every_command(site, name):
    folder = site({name: NO_QUORUM})
    imported = import_configurations([folder]).scenario.assumptions
    assert [entry.file for entry in imported if entry.kind == "observed-fault"] == [f"{folder}/{name}"]
    checked = check_change(folder, folder).result.assumptions
    assert [entry.file for entry in checked if entry.code == "node-fault"] == [f"{folder}/{name}"]
    assert diagnose_case(folder, within_s=0).simulation.reproduction.observed


def test_change_to_a_cluster_file_that_is_not_simulated_is_unverified(site):
    old = site({"a/corosync.conf": COROSYNC, "z/corosync.conf": COROSYNC}, "old")
    changed = COROSYNC.replace("token: 3000", "token: 200")
    new = site({"a/corosync.conf": changed, "z/corosync.conf": COROSYNC}, "new")
    assert {item.file for item in check_change(old, new).unverified} == {"new/a/corosync.conf"}


def test_diagnosis_and_model_parse_each_configuration_once(site, monkeypatch):
    parsed = Counter()
    read_all = file_parser.read_all

    def counting(text, source, *options):
        if text.strip():
            parsed[source] += 1
        return read_all(text, source, *options)

    monkeypatch.setattr(file_parser, "read_all", counting)
    assert diagnose_case(site({})).simulation.plan is not None
    assert parsed == {"site/sw1.cfg": 1, "site/corosync.conf": 1}


def test_pasted_fragment_is_loaded_without_a_complete_site(tmp_path):
    (tmp_path / "post.txt").write_text("totem {\n  transport: udpu\n", encoding="utf-8")
    facts = load_site([tmp_path / "post.txt"]).outputs().facts
    assert "udpu" in {getattr(fact, "transport", "") for fact in facts}

"""Written fixes for a node's own corosync.conf or key, and for a device that uses a node's address."""

import hashlib
import json
import subprocess
from pathlib import Path

import pytest
from multicast_harness import diagnose_case, rehearse, write_fix
from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.ingest.bundles import InputFileError
from multicast_harness._internal.rollouts.procedures.instructions.model import CommandKind
from multicast_harness._internal.site.changes import AddressRemoval, KeyCopy

from support.sites.collected_sites import NODES, corosync_conf, listings, write_site

pytestmark = pytest.mark.slow

CONFIG, KEY = "/etc/corosync/corosync.conf", "/etc/corosync/authkey"
ENCRYPTED = corosync_conf().replace("cipher: none", "cipher: aes256").replace("hash: none", "hash: sha256")
USUAL_KEY, OTHER_KEY = b"usual key", b"other key"
FOREIGN_MAC = "52:54:00:00:00:09"


@pytest.fixture(autouse=True)
def _in_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def diagnose(nodes):
    """Diagnose a cluster in which n3 is alone, and write its fix."""
    case = diagnose_case([write_site(Path("old"), [(1, 2), (3,)], nodes)], lab=False)
    write_fix(case.change, "new")
    return case


def predicted_steps():
    """Return the steps of the written fix, which must heal a start that has the observed fault."""
    result = rehearse("old", "new", lab=False)
    assert result.need_states[0] == ("quorum", "broken", "healthy")
    assert AssumptionCode.START_MISMATCH not in {entry.code for entry in result.assumptions}
    assert not [finding for finding in result.unapplied if finding.file]
    return result.runbook.steps


def with_version(version):
    return ENCRYPTED.replace("totem {", f"totem {{\n config_version: {version}")


@pytest.mark.parametrize("version", [4, 5])
def test_differing_corosync_conf_changes_only_on_its_node(version):
    nodes = {number: {CONFIG: with_version(4)} for number in NODES}
    nodes[3] = {CONFIG: with_version(version).replace("aes256", "aes128")}

    case = diagnose(nodes)

    assert [edit.device for edit in case.change.edits] == ["n3"]
    assert Path(f"new/n3{CONFIG}").read_text() == with_version(4)
    assert f"{CONFIG}:6" in case.report.summary.cause
    for step in predicted_steps():
        assert {block.devices for block in step.commands} == {("n3",)}


def nodes_with_other_key():
    nodes = {}
    for number, key in zip(NODES, (USUAL_KEY, USUAL_KEY, OTHER_KEY), strict=True):
        fingerprint = hashlib.sha256(b"mcast-collect\0" + key).hexdigest()[:8]
        identity = {"host": f"n{number}", "processes": [], "boot_id": "", "authkey_fingerprint": fingerprint}
        nodes[number] = {CONFIG: ENCRYPTED, "mcast collect": json.dumps(identity)}
    return nodes


def run_locally(block):
    """Run a block on the local file "key", with a stub for scp that copies the file "remote"."""
    script = "\n".join(('scp() { cp remote "$3"; }', *block.lines)).replace(KEY, "key")
    return subprocess.run(["bash", "-c", script], check=False, timeout=30).returncode


def test_differing_key_is_copied_only_if_it_has_the_recorded_fingerprint():
    assert diagnose(nodes_with_other_key()).change.edits == (KeyCopy(device="n3", source="n1"),)
    copy, restart = predicted_steps()
    assert restart.text == "restart corosync on n3"
    Path("key").write_bytes(OTHER_KEY)

    Path("remote").write_bytes(b"unexpected key")
    assert run_locally(copy.commands[0]) != 0
    assert Path("key").read_bytes() == OTHER_KEY
    Path("remote").write_bytes(USUAL_KEY)
    assert run_locally(copy.commands[0]) == run_locally(copy.commands[0]) == 0
    assert Path("key").read_bytes() == USUAL_KEY
    assert run_locally(copy.undo[0]) == 0
    assert Path("key").read_bytes() == OTHER_KEY


def test_differing_key_is_an_obstacle_if_the_fix_does_not_replace_it():
    diagnose(nodes_with_other_key())
    Path("new/n3/corosync-key.source").unlink()
    assert rehearse("old", "new", lab=False).runbook.steps[0].instructions.obstacles


@pytest.mark.parametrize("source", ["n3", "n9"])
def test_source_without_the_usual_key_is_rejected(source):
    diagnose(nodes_with_other_key())
    Path("new/n3/corosync-key.source").write_text(source)
    with pytest.raises(InputFileError):
        rehearse("old", "new", lab=False)


def nodes_with_foreign_neighbour():
    nodes = {}
    for number in NODES:
        cards = json.loads(listings(number)["ip -j address show"])
        cards[1] |= {"link_type": "ether", "address": f"02:00:00:00:00:0{number}"}
        table = ""
        for peer in sorted(set(NODES) - {number}):
            mac = FOREIGN_MAC if peer == 3 else f"02:00:00:00:00:0{peer}"
            table += f"10.0.0.{peer} dev eth1 lladdr {mac} REACHABLE\n"
        nodes[number] = dict.fromkeys(("ip -j -d -s -s link show", "ip -j address show"), json.dumps(cards))
        nodes[number]["ip neighbour show"] = table
    return nodes


def test_duplicate_address_is_removed_before_the_peers_flush_their_entries():
    case = diagnose(nodes_with_foreign_neighbour())
    assert case.change.edits == (AddressRemoval(device="n3", address="10.0.0.3", mac=FOREIGN_MAC),)
    (step,) = predicted_steps()
    removal, flush, *_ = step.commands
    assert removal.kind is CommandKind.MANUAL
    assert (flush.devices, flush.lines) == (("n1", "n2"), ("ip neighbour flush to 10.0.0.3",))


@pytest.mark.parametrize("line", ["10.0.0.3 52:54:00:00:00:01", "10.0.0.2 02:00:00:00:00:02", "text"])
def test_removal_of_a_duplicate_that_no_archive_shows_is_rejected(line):
    diagnose(nodes_with_foreign_neighbour())
    Path("new/n3/duplicate-addresses.remove").write_text(line)
    with pytest.raises(InputFileError):
        rehearse("old", "new", lab=False)

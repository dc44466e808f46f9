"""Folders, archives and reports are listed, and each file is assigned to its host."""

import gzip
import io
import sys
import tarfile

import pytest

from _mcast_site.ingest.bundles import InputFileError, MemberKind, limits, open_inputs
from tests.unit.ingest.bundles.bundle_samples import (
    COROSYNC,
    INTERFACES,
    SWITCH,
    collected,
    tar,
    write,
    zipped,
)

SITE = {"a/sw1.cfg": SWITCH, "corosync.conf": COROSYNC}
PADDED_RULES = (
    "*filter              \n:INPUT  ACCEPT [0:0] \n"
    "[9:900] -A     INPUT -p udp -m udp --dport 5405 -j DROP\nCOMMIT               \n"
)
SOS = "sosreport-n1-2026-03-02-abcdefg"
SOS_FILES = {
    f"{SOS}/etc/corosync/authkey": "secret",
    f"{SOS}/etc/corosync/corosync.conf": COROSYNC,
    f"{SOS}/sos_commands/host/hostname": "real.example.org\n",
    f"{SOS}/sos_commands/networking/ip_-d_address": "",
    f"{SOS}/sos_commands/networking/namespaces/guest/ip_-d_address": "",
    f"{SOS}/sos_strings/logs/var.log.messages.tailed": "the end\n",
    f"{SOS}/var/lib/other.tar.gz": "not an archive",
} | {f"{SOS}/sys/class/{number}": "" for number in range(30)}


def texts(inputs):
    return {member.name: member.text() for member in inputs.members}


def reasons(inputs):
    return {assumption.file: assumption.reason for assumption in inputs.assumptions}


@pytest.mark.parametrize("compression", ["", "gz", "xz", "bz2", "zip"])
def test_archives_are_recognised_by_content_and_not_extracted(tmp_path, compression):
    files = SITE | {"__MACOSX/a/._sw1.cfg": "x", "._corosync.conf": "x", ".git/config": "x"}
    write(tmp_path, {"site": zipped(files) if compression == "zip" else tar(files, compression)})
    inputs = open_inputs(["site"])
    assert texts(inputs) == {f"site/{name}": text for name, text in SITE.items()}
    assert not inputs.assumptions
    assert [path.name for path in tmp_path.iterdir()] == ["site"]


def test_an_archive_can_come_through_a_pipe(monkeypatch):
    class Pipe(io.BytesIO):
        def seek(self, *_):
            raise io.UnsupportedOperation

    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(Pipe(tar(SITE))))
    assert texts(open_inputs(["-"]))["-/a/sw1.cfg"] == SWITCH


def test_node_archives_in_a_zip_keep_their_hosts_and_their_gaps(tmp_path):
    items = [
        {
            "path": "commands/nft.txt",
            "command": "nft list ruleset",
            "status": "unreadable",
            "detail": "denied",
        },
        {"path": "commands/lldp.txt", "command": "lldpcli", "status": "absent"},
        {"path": "commands/lost.txt", "command": "lost", "status": "ok"},
    ]
    write(
        tmp_path, {"all.zip": zipped({"n1.tar.gz": collected("n1", items=items), "n2.tgz": collected("n2")})}
    )
    inputs = open_inputs(["all.zip"])
    member = next(member for member in inputs.members if member.kind is MemberKind.CONFIGURATION)
    assert (member.host, member.path) == ("n1", "/etc/corosync/corosync.conf")
    assert member.collected_at.isoformat() == "2026-03-02T10:00:00+01:00"
    assert [(snapshot.host, snapshot.absent) for snapshot in inputs.snapshots] == [
        ("n1", {"lldpcli"}),
        ("n2", set()),
    ]
    assert reasons(inputs) == {
        "all.zip/n1.tar.gz/commands/nft.txt": "the collector could not read this item: denied",
        "all.zip/n1.tar.gz/commands/lost.txt": (
            "the manifest lists this item, but the archive does not contain it"
        ),
    }


def test_the_newest_snapshot_of_a_host_is_used(tmp_path):
    write(tmp_path, {"a.tgz": collected("n1", time="2026-03-02T09:30:00+00:00"), "b.tgz": collected("n1")})
    inputs = open_inputs(["a.tgz", "b.tgz"])
    assert {member.snapshot.name for member in inputs.members} == {"a.tgz/n1"}
    assert "a.tgz/n1 also describes n1" in reasons(inputs)["b.tgz/n1"]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_a_large_rotated_log_is_streamed(tmp_path, encoding):
    lines = [f"line {number} \u00e9" for number in range(40_000)]
    log = gzip.compress("\r\n".join(lines).encode(encoding), 1)
    write(tmp_path, {"logs.tar": tar({"syslog.2.gz": log, "syslog.3.gz": log[:999]}, "")})
    inputs = open_inputs(["logs.tar"])
    (member,) = inputs.members
    assert member.kind is MemberKind.LOG
    assert list(member.lines()) == lines
    assert reasons(inputs) == {"logs.tar/syslog.3.gz": "the log is truncated or corrupt"}


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (tar(SITE)[:-9], "truncated or corrupt"),
        (tar(SITE, "xz")[:-40], "truncated or corrupt"),
        (tar(SITE, "bz2")[:-40], "truncated or corrupt"),
        (tar(SITE, "")[:1024], "truncated or corrupt"),
        (tar(SITE, "")[:1024] + b"x" * 2048, "truncated or corrupt"),
        (zipped(SITE)[:-30], "truncated or corrupt"),
        (b"", "empty, truncated or not an archive"),
        (b"\x28\xb5\x2f\xfd", "zstd compression is not supported"),
        (tar({"manifest.json": '{"format": "mcast-collect", '}), "not a valid manifest"),
        (tar({"manifest.json": '{"format": "mcast-collect", "version": 2, "items": []}'}), "upgrade mcast"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_damaged_archive_is_named(tmp_path, data, message):
    write(tmp_path, {"site.tgz": data})
    with pytest.raises(InputFileError, match=rf"^site\.tgz.*{message}"):
        open_inputs(["site.tgz"])


@pytest.mark.parametrize(
    "limit",
    ["MAX_FILE_BYTES", "MAX_UNPACKED_BYTES", "MAX_MEMORY_BYTES", "MAX_FILES", "MAX_ENTRIES", "MAX_NESTING"],
)
def test_each_limit_is_enforced(tmp_path, monkeypatch, limit):
    write(tmp_path, {"site.zip": zipped({"inner.tgz": tar(SITE)})})
    monkeypatch.setattr(limits, limit, 1)
    with pytest.raises(limits.LimitError, match=r"site\.zip"):
        open_inputs(["site.zip"])


def test_a_declared_size_is_rejected_before_the_content_is_read(tmp_path):
    header = tarfile.TarInfo("huge.log")
    header.size = limits.MAX_FILE_BYTES + 1
    write(tmp_path, {"site.tar": header.tobuf()})
    with pytest.raises(limits.LimitError, match=r"huge\.log is too large"):
        open_inputs(["site.tar"])


def test_links_never_lead_outside_and_keys_are_not_read(tmp_path):
    keys = {"authkey": "x", "notes.txt": "-----BEGIN OPENSSH PRIVATE KEY-----\n"}
    links = {"inside": "sw1.cfg", "relative": "../outside.cfg", "absolute": str(tmp_path / "outside.cfg")}
    write(tmp_path, {"outside.cfg": SWITCH, "a.tar": tar({"sw1.cfg": SWITCH} | keys, links=links)})
    write(tmp_path / "a", {"sw1.cfg": SWITCH} | keys)
    for name, target in (links | {"loop": "."}).items():
        (tmp_path / "a" / name).symlink_to(target)
    for root in ("a", "a.tar"):
        inputs = open_inputs([root])
        assert texts(inputs) == {f"{root}/sw1.cfg": SWITCH, f"{root}/inside": SWITCH}
        assert reasons(inputs).keys() == {f"{root}/relative", f"{root}/absolute"}
        assert inputs.notes == (f"{root}/authkey: keys and password files are not read (and 1 similar)",)


def test_control_characters_in_names_are_replaced(tmp_path):
    write(tmp_path, {"a.tar": tar({"\x1b[2Jsw1": SWITCH})})
    assert list(texts(open_inputs(["a.tar"]))) == ["a.tar/\\u001b[2Jsw1"]


@pytest.mark.parametrize(
    "arguments", [[SOS], [f"{SOS}.tar.xz"], list(SOS_FILES)], ids=["folder", "tar", "find"]
)
def test_only_the_relevant_files_of_a_sosreport_are_read(tmp_path, arguments):
    write(tmp_path, SOS_FILES | {f"{SOS}.tar.xz": tar(SOS_FILES, "xz")})
    inputs = open_inputs(arguments)
    assert {(member.host, member.command) for member in inputs.members} == {
        ("real", "cat /etc/corosync/corosync.conf"),
        ("real", "ip -d address"),
        ("real", "cat /var/log/messages"),
    }
    assert list(reasons(inputs).values()) == ["sos kept only the end of this log"]
    assert "3 of 37 files" in inputs.notes[0]


def test_a_pvereport_is_split_and_keeps_its_line_numbers(tmp_path):
    report = (
        "\n==== general system info ====\n\n# hostname\nn1\n\n# date -R\nMon, 02 Mar 2026 10:00:00 +0100\n"
        f"\n==== info about network ====\n\n# cat /etc/network/interfaces\n# a comment\n{INTERFACES}"
        "\n# cat /etc/pve/sdn/zones.cfg\nsimple: zone\n\n# ip -details -4 route show\n\nERROR: got timeout\n"
        f'\n==== info about firewall ====\n\n# iptables-save -c | column -t -l4 -o" "\n{PADDED_RULES}'
    )
    write(tmp_path, {"report.txt": report.replace("\n", "\r\n")})
    inputs = open_inputs(["report.txt"])
    interfaces, rules = inputs.members
    assert (interfaces.host, interfaces.text().strip()) == ("n1", f"# a comment\n{INTERFACES}".strip())
    assert (rules.command, rules.collected_at.hour) == ("iptables-save -c", 10)
    rule = rules.text().splitlines().index("[9:900] -A INPUT -p udp -m udp --dport 5405 -j DROP")
    assert report.splitlines()[rule].startswith("[9:900]")
    assert list(reasons(inputs)) == ["report.txt", "report.txt[ip -details -4 route show]"]
    assert "incomplete" in reasons(inputs)["report.txt"]


@pytest.mark.parametrize(
    "inventory", ["{};arista;up\n", "{}:eos:admin:hunter2\n"], ids=["rancid", "oxidized"]
)
def test_backups_are_assigned_to_their_devices(tmp_path, inventory):
    files = {
        "router.db": "# devices\n" + inventory.format("SW1.example.org") + inventory.format("lost"),
        "routers.up": "x",
        "configs/CVS/Entries": "x",
        "configs/sw1.example.org": "vlan 40\n",
        "configs/sw1.example.org.new": "x",
        "configs/sw2": "!RANCID-CONTENT-TYPE: cisco-nx\n!\nvlan 40\n",
    }
    write(tmp_path / "group", files)
    inputs = open_inputs(["group"])
    assert [(m.host, m.platforms) for m in inputs.members] == [
        ("sw1", ("arista-eos",)),
        ("sw2", ("cisco-nxos",)),
    ]
    assert reasons(inputs) == {"group/router.db": "the input has no backup of lost"}


def test_a_file_tree_belongs_to_its_host(tmp_path):
    files = {f"{host}/etc/network/interfaces": INTERFACES for host in ("a", "b")}
    write(tmp_path / "site", files | {"a/etc/hostname": "n1\n"})
    inputs = open_inputs(["site"])
    assert [member.host for member in inputs.members] == ["n1", "b"]
    assert list(reasons(inputs)) == ["site/b"]

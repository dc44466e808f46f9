"""The command line of ``mcast collect``, its archives, and SSH sessions that go wrong."""

import json
import shlex
import stat
import tarfile
from datetime import UTC, datetime

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.cli.configs.importing import command as import_command
from _mcast_site.collect.archive import Collection, write_archive
from _mcast_site.collect.arguments import parse_arguments
from _mcast_site.collect.items import Item, request
from _mcast_site.collect.ssh import Connection, SshOptions
from _mcast_site.collect.switches import SWITCHES
from _mcast_site.facts.patterns import EXPIRY_RANGE_S


def fake_ssh(script):
    """Return a client that runs a script, in which ``$remote`` is the remote command."""
    return ("sh", "-c", f"for remote; do :; done; {script}", "ssh")


@pytest.mark.slow
def test_a_local_archive_matches_its_manifest(tmp_path, capsys):
    assert execute(["collect", "-o", str(tmp_path), "--name", "n1", "--since", "1s"]) is ExitCode.PASSED
    (path,) = tmp_path.iterdir()
    assert capsys.readouterr().out == f"{path}\n"
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    with tarfile.open(path) as archive:
        first, *others = archive.getmembers()
        manifest = json.load(archive.extractfile(first))
    assert first.name == f"{path.name.removesuffix('.tar.gz')}/manifest.json"
    assert (manifest["format"], manifest["version"], manifest["host"]) == ("mcast-collect", 1, "n1")
    statuses = {item["path"]: item["status"] for item in manifest["items"]}
    stored = {member.name.partition("/")[2] for member in others}
    assert {name for name, status in statuses.items() if status == "ok"} <= stored <= set(statuses)
    assert {"files/proc/net/igmp", "commands/sysctl.txt", "commands/node.json"} <= stored


def test_names_from_a_node_stay_inside_the_folder_and_never_overwrite(tmp_path):
    item = Item(path="files/etc/../../x", file="/etc/../../x", status="ok", text="")
    collection = Collection(host="../n 1", time=datetime(2027, 1, 2, tzinfo=UTC), items=(item,))
    paths = [write_archive(collection, tmp_path) for _ in range(2)]
    stem = "mcast-.._n_1-20270102T000000Z"
    assert paths == [tmp_path / f"{stem}.tar.gz", tmp_path / f"{stem}-2.tar.gz"]
    with tarfile.open(paths[0]) as archive:
        assert archive.getnames()[1] == f"{stem}/files/etc/_/_/x"


@pytest.mark.parametrize(
    "arguments",
    [
        "--ssh=-oProxyCommand=true",
        "--ssh root@-n1",
        "--ssh 'n1;true'",
        "--ssh n1 --name n2",
        "--ssh n1 --ssh-command=-p22",
        "--sudo",
        "--interface eth0",
        "--since yesterday",
        "--max-log-size 0",
        "--omping 2d",
        "--switch acme",
        "--switch junos --ssh n1",
    ],
)
def test_invalid_arguments_are_rejected(arguments, tmp_path, capsys):
    assert execute(["collect", "-o", str(tmp_path), *shlex.split(arguments)]) is ExitCode.BAD_INPUT
    assert "mcast collect --help" in capsys.readouterr().err
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("script", "timeout_s", "error"),
    [
        ("echo banner >&2; echo No route to host >&2; exit 255", 60, "No route to host"),
        ("cat >/dev/null; exit", 0.05, "timed out after 0.05 s"),
        ('PATH=/nonexistent; eval "/bin/$remote"', 60, "the node has no Python 3.6 or newer"),
    ],
)
def test_a_failed_session_reports_its_reason(script, timeout_s, error):
    options = SshOptions(command=fake_ssh(script), uses_sudo=False, timeout_s=timeout_s)
    connection = Connection("n1", options, may_prompt=False)
    replies = connection.ask([request("describe", programs=[])])
    connection.close()
    assert replies == [{"status": "failed", "detail": error}]


@pytest.mark.slow
def test_lost_connection_preserves_collected_items(tmp_path, capsys):
    client = shlex.join(fake_ssh('sed -u "/bridge.*mdb/Q" | eval "$remote"'))
    assert (
        execute(["collect", "-o", str(tmp_path), "--ssh-command", client, "--ssh", "n1"]) is ExitCode.FAILED
    )
    output = capsys.readouterr()
    assert "n1: the archive is incomplete" in output.err
    with tarfile.open(output.out.strip()) as archive:
        statuses = {
            item["path"]: item["status"] for item in json.load(archive.extractfile(archive.next()))["items"]
        }
    assert (statuses["files/proc/net/igmp"], statuses["logs/kernel.log"]) == ("ok", "failed")


def test_every_switch_platform_of_the_importer_has_commands(capsys):
    (option,) = (parameter for parameter in import_command.params if parameter.name == "platform")
    hosts = (
        "linux",
        "systemd",
        "netplan",
        "networkmanager",
        "ifcfg",
        "nmcli",
        "openvswitch",
        "corosync",
        "cman",
    )
    assert set(SWITCHES) == {name for name in option.type.choices if not name.startswith(hosts)}
    assert execute(["collect", "--switch", "huawei"]) is ExitCode.PASSED
    assert "    display igmp-snooping querier vlan VLAN\n" in capsys.readouterr().out


def test_default_omping_run_outlasts_the_membership_timeouts():
    assert parse_arguments(["--omping"]).omping_s > max(EXPIRY_RANGE_S)

"""Rehearsals of clusters that run corosync 2 or cman."""

from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.config.cluster import Transport
from _mcast.errors import ExitCode, HarnessError
from _mcast.scenario.cluster_config.editing import with_version
from _mcast.scenario.cluster_config.old_versions import corosync_3_errors
from _mcast.scenario.cluster_config.read import read
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.needs.cluster_versions import resolve_clusters
from _mcast_site.ingest.load import load_site
from _mcast_site.replica.kernel_state.daemon_files import lab_corosync_file
from _mcast_site.rollouts.procedures.instructions.steps import step_instructions
from _mcast_site.rollouts.rehearsal.lab_daemon import has_hidden_split
from multicast_harness import check_change, rehearse

NUMBERS = (1, 2, 3)
NODE_LIST = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in NUMBERS)
RING = "interface {\nringnumber: 0\nbindnetaddr: 10.0.0.0\n}\n"
SECOND_RING = "rrp_mode: passive\ninterface {\nringnumber: 1\nbindnetaddr: 10.0.1.0\n}\n"
FULL_STOP = ["stop corosync on all", "start corosync on all"]


def corosync_conf(totem, nodes=NODE_LIST):
    node_list = f"nodelist {{\n{nodes}}}\n" if nodes else ""
    quorum = "quorum {\nprovider: corosync_votequorum\nexpected_votes: 3\n}\n"
    return {"corosync.conf": f"totem {{\nversion: 2\ncluster_name: c\n{totem}}}\n{node_list}{quorum}"}


def cluster_conf(cman="", version=1, more="", numbers=NUMBERS):
    nodes = "".join(f'<clusternode name="n{n}" nodeid="{n}"/>\n' for n in numbers)
    head = f'<?xml version="1.0"?>\n<cluster name="c" config_version="{version}">\n<cman {cman}/>\n'
    return {"cluster.conf": f"{head}{more}<clusternodes>\n{nodes}</clusternodes>\n</cluster>\n"}


def write_site(folder, files, numbers=NUMBERS):
    files = dict(files)
    for n in numbers:
        files[f"n{n}/etc/hosts"] = "".join(f"10.0.0.{peer} n{peer}\n" for peer in NUMBERS)
        files[f"n{n}/etc/network/interfaces"] = (
            f"auto vmbr0\niface vmbr0 inet static\n address 10.0.0.{n}/24\n bridge-ports eth0\n"
        )
    for name, text in files.items():
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name).write_text(text, encoding="utf-8")


def site_config(files):
    write_site("old", files)
    return resolve_clusters([load_site(["old"])])[0]


def lab_config(files):
    return read(lab_corosync_file(site_config(files))[0], Path("corosync.conf"))


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


@pytest.mark.parametrize(
    ("files", "transport", "token_ms"),
    [
        (corosync_conf(f"secauth: on\n{RING}"), Transport.UDP, 1000),
        (corosync_conf("secauth: on\ntransport: udpu\n"), Transport.UDPU, 1000),
        (
            corosync_conf(f"crypto_cipher: aes256\ncrypto_hash: sha1\ntoken: 5000\n{RING}"),
            Transport.UDP,
            5000,
        ),
        (corosync_conf(f"transport: udpu\n{RING}{SECOND_RING}"), Transport.UDPU, 1000),
        (corosync_conf(RING, nodes=""), Transport.UDP, 1000),
        (cluster_conf(), Transport.UDP, 10000),
        (cluster_conf('transport="udpu"', more='<totem token="54000"/>\n'), Transport.UDPU, 54000),
    ],
)
def test_lab_file_suits_corosync_3_and_keeps_the_old_defaults(files, transport, token_ms):
    config = lab_config(files)

    assert (config.transport, config.is_transport_set, config.token_ms) == (transport, True, token_ms)
    assert [(node.name, node.address) for node in config.nodes] == [(f"n{n}", f"10.0.0.{n}") for n in NUMBERS]
    assert len(config.rings) == 1
    assert not list(corosync_3_errors(config, Path("corosync.conf")))


def test_two_cman_nodes_do_not_wait_for_each_other():
    config = lab_config(cluster_conf('two_node="1" expected_votes="1"', numbers=(1, 2)))

    assert (config.two_node, config.quorum.wait_for_all) == (True, False)


def test_file_for_corosync_3_keeps_its_encryption():
    config = lab_config(corosync_conf("secauth: on\nlink_mode: passive\n"))

    assert (config.transport, config.knet.cipher, config.token_ms) == (Transport.KNET, "aes256", None)


@pytest.mark.parametrize("files", [corosync_conf(RING), corosync_conf(RING, nodes=""), cluster_conf()])
def test_new_config_version_keeps_the_nodes_and_the_version_of_corosync(files):
    config = site_config(files)

    edited = with_version(config, 9)

    assert (edited.version, edited.major_version, edited.nodes) == (9, config.major_version, config.nodes)


@pytest.mark.parametrize("files", [corosync_conf(RING, nodes=""), cluster_conf('quorum_dev_poll="1"')])
def test_restart_is_safe_under_an_assumption_about_the_version(files):
    write_site("old", files)

    result = rehearse("old", step=["restart n2"], lab=False)

    assert result.runbook.trial.is_safe
    assert AssumptionCode.CLUSTER_DEFAULT in {assumption.code for assumption in result.assumptions}


def test_cluster_without_a_node_list_needs_the_files_of_all_nodes():
    write_site("old", corosync_conf(RING, nodes=""), numbers=(1, 2))

    with pytest.raises(HarnessError):
        rehearse("old", step=["restart n2"], lab=False)


@pytest.mark.parametrize(("steps", "is_safe"), [(FULL_STOP, True), (["restart corosync on n1"], False)])
def test_cman_moves_to_udpu_only_with_a_full_stop(steps, is_safe):
    write_site("old", cluster_conf())
    write_site("new", cluster_conf('transport="udpu"', version=2))

    result = rehearse("old", "new", step=["apply cluster.conf", *steps], lab=False)

    assert result.runbook.trial.is_safe is is_safe
    instructions = step_instructions(result.runbook.trial.procedure.transitions[0])
    assert [file.path for file in instructions.commands[0].files] == ["/etc/pve/cluster.conf"]


def test_default_encryption_of_corosync_2_separates_a_node_with_secauth_off():
    write_site("old", corosync_conf(f"transport: udpu\n{RING}"))
    write_site("new", corosync_conf(f"transport: udpu\nsecauth: off\n{RING}"))

    result = rehearse("old", "new", step=["apply corosync.conf", "restart corosync on n1"], lab=False)

    trial = result.runbook.trial
    assert trial.harmful_step == 2
    assert [has_hidden_split(each.after) for each in trial.procedure.transitions] == [False, True]


def test_encrypted_udpu_fails_on_a_site_that_runs_corosync_3():
    write_site("old", corosync_conf("secauth: on\nlink_mode: passive\n"))
    write_site("new", corosync_conf(f"secauth: on\ntransport: udpu\n{RING}"))

    report = check_change("old", "new", lab=False)

    assert report.exit_code is ExitCode.FAILED
    assert [line.line for found in report.result.rejections for line in found.responsible] == [4]


@pytest.mark.parametrize(("version", "is_rejected"), [("2.4.4", False), ("3.1.7", True)])
def test_reported_version_decides_whether_encrypted_udpu_is_valid(version, is_rejected):
    output = f"root@n1:~# corosync -v\nCorosync Cluster Engine, version '{version}'\n"
    write_site("old", corosync_conf("secauth: on\ntransport: udpu\n") | {"n1/version.txt": output})

    assert bool(check_change("old", "old", lab=False).result.rejections) is is_rejected

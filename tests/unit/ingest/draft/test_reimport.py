"""A re-import keeps manual edits in any layout, reports what it does not update, or changes nothing."""

import json
import re
from pathlib import Path

import pytest
import yaml

from _mcast.assumptions import Assumption, AssumptionKind
from _mcast.cli import execute
from _mcast.scenario.source import read as read_yaml
from _mcast.scenario.source import to_data
from _mcast.scenario.source.decoding import decode
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.draft.reimport.import_record import merge_assumptions
from tests.unit.ingest.draft.conftest import CLUSTER

SCENARIO = Path("site.scenario.yaml")
QUERIER = "ip igmp snooping querier\n"


def switch(name, node, peer, allowed="44"):
    return (
        f"hostname {name}\nvlan 44\n name cluster\nvlan 7\n"
        f"interface GigabitEthernet0/1\n description {node}\n switchport access vlan 44\n"
        f"interface GigabitEthernet0/24\n description {peer}\n switchport mode trunk\n"
        f" switchport trunk allowed vlan {allowed}\n"
    )


SW1, SW2 = switch("sw1", "pve1", "sw2"), switch("sw2", "pve2", "sw1")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run_import(sw1=SW1, sw2=SW2, output=SCENARIO, options=()):
    files = {name: text for name, text in {"sw1.cfg": sw1, "sw2.cfg": sw2}.items() if text}
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")
    return execute(["import", *files, "-o", str(output), *options])


def data():
    return to_data(read_yaml(SCENARIO))


def differences():
    return {entry["text"] for entry in data().get("assumptions", ()) if entry["file"] == SCENARIO.name}


def edit(old, new):
    text = SCENARIO.read_text(encoding="utf-8")
    assert old in text
    SCENARIO.write_text(text.replace(old, new, 1), encoding="utf-8")


LAYOUTS = {
    "flow": lambda text: yaml.safe_dump(data(), default_flow_style=True).encode(),
    "indent of four": lambda text: yaml.safe_dump(data(), indent=4).encode(),
    "json": lambda text: json.dumps(data(), indent=1).encode(),
    "margin comment": lambda text: text.replace("    sw2:", "# second rack\n    sw2:").encode(),
    "crlf": lambda text: text.replace("\n", "\r\n").encode(),
    "bom": lambda text: text.encode("utf-8-sig"),
    "utf-16": lambda text: text.encode("utf-16"),
    "document markers": lambda text: f"---\n{text}".replace("# The lines", "...\n# The lines").encode(),
    "no final newline": lambda text: text.rstrip().encode(),
    "anchor": lambda text: text.replace("{44: {}}", "&v {44: {}}", 1).replace(": {44: {}}", ": *v").encode(),
}


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS)
def test_only_the_changed_setting_is_rewritten(layout):
    run_import()
    original = LAYOUTS[layout](SCENARIO.read_text(encoding="utf-8"))
    SCENARIO.write_bytes(original)
    expected = data()
    original = decode(original).encode()  # The importer always writes UTF-8.
    assert run_import() == 0
    assert SCENARIO.read_bytes().startswith(original)
    assert run_import(SW1 + QUERIER) == 0
    expected["network"]["switches"]["sw1"]["vlans"]["44"] = {"querier": "on"}
    assert data()["network"] == expected["network"]
    assert SCENARIO.read_bytes()[:40] == original[:40]
    assert (b"second rack" in SCENARIO.read_bytes()) == (b"second rack" in original)


def vlan():
    return data()["network"]["switches"]["sw1"]["vlans"]["44"]


def remove_record():
    text = re.sub(r"(?m)^# (?:imported|The lines below) .*\n", "", SCENARIO.read_text(encoding="utf-8"))
    SCENARIO.write_text(text, encoding="utf-8")


def test_without_import_record_only_manual_settings_are_preserved(capsys):
    run_import()
    remove_record()
    original = SCENARIO.read_bytes()
    run_import()
    assert SCENARIO.read_bytes() == original
    edit("{44: {}}", "{44: {most_groups: 100, snooping: off}}  # from the data sheet")
    assert run_import() == 0
    assert "{44: {most_groups: 100}}  # from the data sheet" in SCENARIO.read_text(encoding="utf-8")
    assert 'sw1.vlans.44.snooping: removed "off"' in capsys.readouterr().out


def test_manual_value_for_an_unverified_default_stays_without_an_assumption(capsys):
    run_import()
    edit("      profile:", "      unregistered: drop\n      profile:")
    original = SCENARIO.read_bytes()
    run_import()
    assert SCENARIO.read_bytes() == original
    run_import(SW1 + QUERIER)
    assert data()["network"]["switches"]["sw1"]["unregistered"] == "drop"
    assert differences() == set()
    printed = capsys.readouterr().out
    assert "sw1.unregistered: kept your value drop" in printed
    assert "sw1.vlans.44.querier: added on from the configuration" in printed


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "imported", "manual", "key"),
    [
        ("", "{}", "{querier: on}", "querier"),
        ("", "{}", "{snooping: off}", "snooping"),
        ("", "{}", "{router_ports: [sw2]}", "router_ports"),
        ("", "{}", "{mld: {snooping: on}}", "mld.snooping"),
        (QUERIER, "{querier: on}", "{querier: off}", "querier"),
        ("no ip igmp snooping\n", "{snooping: off}", "{}", "snooping"),
    ],
)
def test_contradicting_edit_stays_as_an_assumption_until_it_is_undone(line, imported, manual, key):
    run_import(SW1 + line)
    edit(f"{{44: {imported}}}", f"{{44: {manual}}}")
    network = data()["network"]
    for _ in range(2):
        assert run_import(SW1 + line) == 0
        assert data()["network"] == network
        assert differences() == {f"sw1 setting vlans.44.{key}"}
    run_import(sw1="")
    assert differences() == {f"sw1 setting vlans.44.{key}"}
    edit(f"{{44: {manual}}}", f"{{44: {imported}}}")
    run_import(SW1 + line)
    assert differences() == set()


def test_configuration_wins_if_both_have_changed(capsys):
    interval = QUERIER + "ip igmp snooping querier query-interval {}\n"
    run_import(SW1 + interval.format(30))
    edit("30s", "40s")
    run_import(SW1 + interval.format(30))
    assert vlan() == {"querier": {"query_interval": "40s"}}
    run_import(SW1 + interval.format(50))
    assert vlan() == {"querier": {"query_interval": "50s"}}
    assert "replaced your value 40s with 50s" in capsys.readouterr().out
    assert differences() == set()


def test_scenario_is_backed_up_whenever_an_edited_value_is_replaced():
    interval = QUERIER + "ip igmp snooping querier query-interval {}\n"
    run_import(SW1 + interval.format(20))
    run_import(SW1 + interval.format(30))
    edited = []
    for seconds in (30, 50):
        edit(f"{seconds}s", "41s")
        edited.append(SCENARIO.read_text())
        run_import(SW1 + interval.format(seconds + 20))

    assert [path.read_text() for path in sorted(Path().glob(".*"))] == edited
    assert execute(["import", ".", "-o", str(SCENARIO)]) == 0


@pytest.mark.parametrize("querier", ["on", "{query_interval: 20s}"])
def test_imported_querier_is_removed_with_its_configuration_line(querier):
    run_import(SW1 + QUERIER)
    edit("querier: on", f"querier: {querier}")
    run_import(SW1 + QUERIER)
    run_import()
    assert not vlan()


def test_manual_value_becomes_imported_when_configuration_matches():
    run_import()
    edit("{44: {}}", "{44: {querier: on}}")
    run_import()
    run_import(SW1 + QUERIER)
    assert differences() == set()
    run_import()
    assert not vlan()


def test_new_querier_takes_over_the_address_of_the_switch(capsys):
    addressed = SW1 + "interface Vlan44\n ip address 192.0.2.200 255.255.255.0\n"
    run_import(addressed)
    run_import(addressed + QUERIER)
    assert vlan() == {"querier": {"address": "192.0.2.200"}}
    printed = capsys.readouterr().out
    assert "querier: added {address: 192.0.2.200}" in printed
    assert "address: moved 192.0.2.200 to querier.address" in printed


def test_vlans_can_be_written_as_a_list():
    run_import()
    edit("{44: {}}", "[44]")
    original = SCENARIO.read_bytes()
    run_import()
    assert SCENARIO.read_bytes() == original
    run_import(SW1 + QUERIER)
    assert vlan() == {"querier": "on"}


MANUAL_ENTRY = "\n  - {kind: guess, file: sw1.cfg, reason: the firmware is old}\n  - "


@pytest.mark.parametrize("first", ["", " ip igmp filter 1\n"])
def test_manual_assumption_about_an_imported_file_stays(first):
    run_import(SW1 + first)
    edit("accept it\n  - ", "accept it" + MANUAL_ENTRY)
    for sw2 in (SW2, "", SW2):
        run_import(SW1 + " switchport protected\n", sw2)
        assert "the firmware is old" in reasons()
    run_import()
    assert reasons().count("the firmware is old") == 1
    assert not any(entry.get("text") for entry in data()["assumptions"])


def test_assumptions_from_before_the_record_are_replaced_and_printed(capsys):
    filtered = " ip igmp filter 1\n"
    run_import(SW1 + filtered, SW2 + filtered)
    remove_record()
    edit("accept it\n  - ", "accept it" + MANUAL_ENTRY.replace("guess", "not-parsed"))
    run_import(sw2="")
    assert "removed an assumption about sw1.cfg: the firmware is old" in capsys.readouterr().out
    assert "filtering" in reasons()
    run_import()
    assert "filtering" not in reasons()


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (lambda text: f"# B\xfcro\n{text}".encode("latin-1"), "not valid UTF-8"),
        (lambda text: text.replace("{44: {}}", "{44: {}", 1).encode(), "is missing a"),
        (lambda text: text.replace('on: "sw2', 'on: "sw9').encode(), "sw9"),
    ],
)
def test_file_that_cannot_be_updated_is_unchanged(change, message, capsys):
    run_import()
    original = change(SCENARIO.read_text(encoding="utf-8"))
    SCENARIO.write_bytes(original)
    assert run_import(SW1 + QUERIER) == 4
    assert message in capsys.readouterr().err
    assert SCENARIO.read_bytes() == original
    assert not list(Path().glob(".*"))


def test_repaired_trunk_is_updated():
    run_import(sw2=switch("sw2", "pve2", "sw1", allowed="7"))
    assert run_import(sw1="") == 0  # the link to the switch that is not imported keeps its port
    assert data()["network"]["switches"]["sw2"]["ports"]["GigabitEthernet0/24"]["vlans"] == 44
    assert differences() == set()


def test_edited_link_is_reported_until_it_is_corrected(capsys):
    run_import()
    link = re.search(r'\["sw1:.*\]', SCENARIO.read_text(encoding="utf-8"))[0]
    edit(link, "{between: [sw1, sw2], vlans: [44]}")
    capsys.readouterr()
    assert run_import() == 0
    printed = capsys.readouterr()
    assert "up to date" not in printed.out
    assert "link between sw1 and sw2" in printed.err
    run_import(sw2="")  # one end alone says nothing about the link
    assert differences() == {"link between sw1 and sw2"}
    edit("{between: [sw1, sw2], vlans: [44]}", link)
    run_import()
    assert differences() == set()


def test_moved_node_is_reported_until_the_entry_is_deleted():
    run_import()
    swapped = switch("sw1", "pve2", "sw2"), switch("sw2", "pve1", "sw1")
    run_import(*swapped)
    assert differences() == {"port of pve1", "port of pve2"}
    lines = SCENARIO.read_text(encoding="utf-8").splitlines(keepends=True)
    edit(next(line for line in lines if "text: port of pve1" in line), "")
    run_import(*swapped)
    assert differences() == {"port of pve2"}


@pytest.mark.parametrize("options", [(), ("--json",)])
def test_configuration_is_never_overwritten(options):
    assert run_import(output="./sw1.cfg", options=options) == 4
    assert run_import(sw1="", output="sw1.cfg", options=options) == 4
    assert Path("sw1.cfg").read_text(encoding="utf-8") == SW1


def test_json_is_written_to_the_output_file():
    assert run_import(output="out.json", options=["--json"]) == 0
    assert [device["host"] for device in json.loads(Path("out.json").read_bytes())] == ["sw1", "sw2"]


def test_suggested_command_quotes_the_file_name(capsys):
    run_import(output="my net.scenario.yaml")
    assert "mcast predict 'my net.scenario.yaml'" in capsys.readouterr().out


def reasons():
    return " | ".join(entry["reason"] for entry in data().get("assumptions", ()))


def test_guessed_placement_is_not_restored_after_node_is_moved():
    anonymous = [re.sub(r" description pve.\n", "", text) for text in (SW1, SW2)]
    run_import(*anonymous)
    assert "names n1" in reasons()
    edit("n1: {on: sw1", "n1: {on: sw2")
    run_import(*anonymous)
    assert "names n1" not in reasons()
    assert "names n2" in reasons()


def test_guessed_link_survives_an_import_of_one_end():
    unlinked = [re.sub(r" description sw.\n", "", text) for text in (SW1, SW2)]
    run_import(*unlinked)
    assert "link between" in reasons()
    run_import(sw1="", sw2=unlinked[1])
    assert "link between" in reasons()
    run_import()
    assert "link between" not in reasons()


def test_cluster_that_the_scenario_lacks_is_reported():
    run_import()
    Path("corosync.conf").write_text(CLUSTER, encoding="utf-8")
    for _ in range(2):
        run_import(options=["corosync.conf"])
        assert "cluster configuration" in differences()


def test_scenario_keeps_its_cluster_and_its_switches_when_one_file_is_imported():
    Path("corosync.conf").write_text(CLUSTER, encoding="utf-8")
    run_import(SW1.replace("sw1", "core"), "", options=["corosync.conf"])
    assert run_import(SW1.replace("sw1", "core"), "") == 0
    assert "no cluster configuration" not in reasons()
    assert run_import("", "", options=["corosync.conf"]) == 0
    assert list(data()["network"]["switches"]) == ["core"]


def test_chosen_vlan_replaces_the_guess():
    text = SW1.replace(" name cluster\n", "") + "interface GigabitEthernet0/2\n switchport access vlan 7\n"
    text += "interface GigabitEthernet0/3\n switchport access vlan 7\n"
    run_import(text, "", options=["--vlan", "44"])
    before = data()
    run_import(text, "")
    assert data() == before


@pytest.mark.parametrize("above", ["# B\u00fcro\n", "# a note\n\n# another\n", "This is our cluster\n"])
def test_text_above_a_cluster_conf_does_not_hide_it(above):
    nodes = "".join(f'<clusternode name="pve{n}" nodeid="{n}"/>\n' for n in (1, 2))
    xml = f'<?xml version="1.0"?>\n<cluster name="demo" config_version="1">\n<clusternodes>\n{nodes}'
    Path("cluster.conf").write_text(f"{above}{xml}</clusternodes>\n</cluster>\n", encoding="utf-8")
    assert run_import(options=["cluster.conf"]) == 0
    assert 'name="demo"' in data()["traffic"]["ring"]["config"]


def merge(entries, record, text, file="sw1.cfg"):
    """Import a configuration in which every line with "unknown" is an assumption."""
    assumptions = [
        Assumption(kind=AssumptionKind.NOT_PARSED, file=file, line=number, text=line.strip(), reason="why")
        for number, line in enumerate(text.splitlines(), 1)
        if "unknown" in line
    ]
    return merge_assumptions(entries, record, assumptions, [read(text, file)])


def test_only_the_assumptions_of_the_given_devices_are_replaced():
    state = merge(*merge([], {}, SW1 + " unknown 1\n", "a/run.cfg"), SW2 + " unknown 2\n", "b/run.cfg")
    entries, _ = merge(*state, SW1 + " unknown 3\n", "c/run.cfg")
    assert [entry["text"] for entry in entries] == ["unknown 2", "unknown 3"]


def test_deleted_assumption_returns_only_if_its_line_changes():
    _, record = merge([], {}, SW1 + " unknown\n")
    assert merge([], record, "! a new first line\n" + SW1 + " unknown\n")[0] == []
    assert merge([], record, SW1 + " unknown 2\n")[0]
    assert merge([], record, SW1 + "interface GigabitEthernet0/2\n unknown\n")[0]


def test_assumption_returns_if_its_line_was_removed_and_added_again():
    state = merge(*merge([], {}, SW1 + " unknown\n"), SW1)
    assert state[0] == []
    assert merge(*state, SW1 + " unknown\n")[0]

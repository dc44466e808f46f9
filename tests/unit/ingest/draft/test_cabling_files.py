"""Cabling that a containerlab topology or a NetBox export states."""

import json

import pytest

from _mcast_site.ingest.draft.outputs import stated_cabling
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.outputs.base.text import numbered_lines
from multicast_harness import check_change, diagnose_case

CABLES = (("east", "Ethernet2", "n1", "eno1"), ("n2", "eno1", "west", "Ethernet1"))
CABLES += (("east", "Ethernet3", "west", "Ethernet4"),)
TOPOLOGY = """\
name: lab
topology:
  defaults: {kind: linux}
  groups:
    leaves: {kind: arista_ceos}
  nodes:
    east: {kind: ceos}
    west: {group: leaves}
    n1:
    n2:
  links:
    - endpoints: ["east:eth2", "n1:eth1"]
    - endpoints: ["n2:eth1", "west:Ethernet1"]
    - type: veth
      endpoints:
        - {node: east, interface: eth3}
        - {node: west, interface: et4}
"""


def switch(name, descriptions=("", "", "", ""), shut=0):
    """Return a switch with two access ports and two trunks."""
    lines = [f"! device: {name} (vEOS, EOS-4.30.5M)", f"hostname {name}", "vlan 44", "   name cluster"]
    for number, description in enumerate(descriptions, 1):
        lines += [f"interface Ethernet{number}", *[f"   description {description}"] * bool(description)]
        lines += ["   switchport access vlan 44" if number < 3 else "   switchport mode trunk"]
        lines += ["   shutdown"] * (number == shut)
    return "\n".join((*lines, "end", ""))


def table(heading, row, cables=CABLES):
    return "\n".join((heading, *(row.format(*cable) for cable in cables), ""))


def interface(device, name):
    return {"name": name, "device": {"name": device}}


def api_cable(a_device, a_port, b_device, b_port):
    return {
        "a_terminations": [{"object_type": "dcim.interface", "object": interface(a_device, a_port)}],
        "b_terminations": [{"object_type": "dcim.interface", "object": interface(b_device, b_port)}],
        "status": {"value": "connected", "label": "Connected"},
    }


IMPORT_COLUMNS = "side_a_device,side_a_type,side_a_name,side_b_device,side_b_type,side_b_name,status"
FORMATS = {
    "containerlab": TOPOLOGY,
    "csv": table(
        "ID,Label,Termination A,Termination B,Device A,Device B,Status",
        "7,,{1} (x),{3},{0} (A-17),{2},Connected",
    ),
    "csv with semicolons": table("Device A;Termination A;Device B;Termination B", "{};{};{};{}"),
    "containerlab with a merge key": TOPOLOGY.replace("east: {", "east: &leaf {").replace(
        "group: leaves", "<<: *leaf"
    ),
    "tabs and an empty cell": table(
        "Device A\tLabel\tTermination A\tDevice B\tTermination B", "{}\t\t{}\t{}\t{}"
    ),
    "title and lower case": table("Rack 4\n\ndevice a,termination a,device b,termination b", "{},{},{},{}"),
    "csv before 3.3": table("ID,Side A,Termination A,Side B,Termination B", "7,{},{},{},{}"),
    "bulk import": table(IMPORT_COLUMNS, "{},dcim.interface,{},{},dcim.interface,{},connected"),
    "api": json.dumps({"next": None, "results": [api_cable(*cable) for cable in CABLES]}, indent=2),
    "api before 3.3": json.dumps(
        [
            {
                "termination_a": interface(*c[:2]),
                "termination_b": interface(*c[2:]),
                "status": {"value": True, "label": "Connected"},
            }
            for c in CABLES
        ]
    ),
    "api interfaces": json.dumps(
        [{**interface(*c[:2]), "connected_endpoints": [interface(*c[2:])]} for c in CABLES]
    ),
}


def parsed(text):
    return stated_cabling(numbered_lines(text), "cables")


@pytest.mark.parametrize("text", FORMATS.values(), ids=FORMATS)
def test_stated_cabling_outranks_descriptions(drafted, text):
    east = switch("east", ("n1 corosync", "old iDRAC", "", "west"))
    draft, network = drafted(east__cfg=east, west__cfg=switch("west", ("", "n2", "east", "")), cables=text)
    assert [node["on"] for node in network["nodes"].values()] == ["east:Ethernet2", "west:Ethernet1"]
    assert network["links"] == [["east:Ethernet3", "west:Ethernet4"]]
    assert not any(code in draft for code in ("cable-ignored", "link-ports", "not-parsed"))


@pytest.mark.parametrize(
    ("kind", "name", "port"),
    [
        ("ceos", "eth2_1", "Ethernet2/1"),
        ("cisco_n9kv", "eth3", "Ethernet1/3"),
        ("cisco_iol", "eth4", "Ethernet1/0"),
        ("juniper_vjunosswitch", "eth1", "ge-0/0/0"),
        ("juniper_vjunosswitch", "ge-0/0/1", "ge-0/0/1"),
        ("vr-ros", "eth1", "ether2"),
        ("nokia_srlinux", "e1-2", "ethernet-1/2"),
        ("linux", "eth1", "eth1"),
    ],
)
def test_container_interface_is_mapped_by_the_kind(kind, name, port):
    text = (
        f"topology:\n  nodes:\n    a: {{kind: {kind}}}\n  links:\n    - endpoints: ['a:{name}', 'b:eth1']\n"
    )
    assert [(entry.port, entry.line) for entry in parsed(text).neighbours] == [(port, 5)]


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (f"{IMPORT_COLUMNS}\neast,interface,Ethernet1,n1,interface,eno1,planned", "only planned"),
        (f"{IMPORT_COLUMNS}\neast,interface,Ethernet1,r7,dcim.frontport,1,connected", "patch panel"),
        ("Device A,Termination A,Device B,Termination B\neast,Ethernet1,PP-7,1", "patch panel"),
        ('Device A,Termination A,Device B,Termination B\neast,Ethernet1,n1,"eno1,eno2"', "exactly two"),
        ("ID,Termination A,Termination B\n1,Ethernet1,eno1", "export all columns"),
        ("termination_a_type,termination_a_id\ndcim.interface,4", "export all columns"),
        ('{"next": "page 2", "results": [], "a_terminations": []}', "only one page"),
        (FORMATS["api"][:-40], "damaged"),
        ("topology:\n  links:\n    - endpoints: ['east:eth1', 'host:east1']", "does not join two nodes"),
        ("topology:\n  nodes:\n{{ range .nodes }}\n  links: [", "not plain YAML"),
        ("topology:\n  nodes:\n    east:", "no network links"),
    ],
)
def test_unusable_entry_is_reported(text, reason):
    found = parsed(text)
    assert not found.neighbours
    assert [reason in entry.reason for entry in found.ignored] == [True]


@pytest.mark.parametrize(
    ("row", "reason"),
    [
        ("east,Ethernet9,n1,eno2", "the configuration of east has no such port"),
        ("east,Ethernet1,node-1,eno2", "does not describe: node-1"),
        ("north,Ethernet1,n1,eno2", "does not describe: north"),
        ("east,Ethernet2,n2,eno2", "is said to lead to n1 and n2"),
    ],
)
def test_entry_that_does_not_match_the_configurations_is_an_assumption(drafted, row, reason):
    cables = table("Device A,Termination A,Device B,Termination B", "{},{},{},{}") + row
    draft, _ = drafted(east__cfg=switch("east"), west__cfg=switch("west"), cables__csv=cables)
    assert reason in draft


def test_cable_of_a_management_controller_does_not_place_its_server(drafted):
    cables = "Device A,Termination A,Device B,Termination B\nn1,iDRAC,east,Ethernet1\n"
    draft, network = drafted(east__cfg=switch("east", ("", "n1")), cables__csv=cables)
    assert network["nodes"]["n1"]["on"] == "east:Ethernet2"
    assert "link-ports" not in draft


@pytest.mark.parametrize("name", ["containerlab", "csv", "api"])
def test_diagnosis_names_the_stated_port(drafted, tmp_path, name):
    drafted(east__cfg=switch("east", shut=2), west__cfg=switch("west", shut=2), cables=FORMATS[name])
    causes = diagnose_case(tmp_path, within_s=0).as_data()["causes"]
    sites = [site for cause in causes if cause["key"] == "port-disabled" for site in cause["sites"]]
    assert [site["port"] for site in sites] == ["Ethernet2"]
    assert not load_site([tmp_path]).unknown


@pytest.mark.parametrize("folder", ["old", "new"])
def test_cabling_file_in_either_folder_applies_to_a_change(drafted, tmp_path, folder):
    drafted(east__cfg=switch("east"), west__cfg=switch("west"))
    files = {path.name: path.read_text() for path in tmp_path.iterdir()}
    for version, changed in (("old", {}), ("new", {"east.cfg": switch("east", shut=3)})):
        (tmp_path / version).mkdir()
        for name, text in (files | changed).items():
            (tmp_path / version / name).write_text(text)
    (tmp_path / folder / "lab.clab.yml").write_text(TOPOLOGY + '    - endpoints: ["east:eth9", "n1:eth2"]\n')
    report = check_change(tmp_path / "old", tmp_path / "new")
    codes = {entry["code"] for entry in report.as_data()["assumptions"]}
    assert report.exit_code == 1
    assert "cable-ignored" in codes
    assert codes.isdisjoint({"node-placement", "switch-link"})

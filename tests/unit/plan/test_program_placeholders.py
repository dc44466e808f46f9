"""The placeholders through which a program's arguments and files refer to other hosts."""

import json

import pytest

from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all

SCENARIO = """\
scenario: Programs
source: a test
network:
  switches: {sw1: {profile: class-d}, sw2: {profile: class-d}}
  nodes:
    n1: {nics: {eth0: {on: sw1, address: 10.77.0.1}, eth1: {on: sw2, address: 10.9.0.1/24}}}
    n2: {nics: {eth0: {on: sw1, address: 10.77.0.2}, eth1: {on: sw2, address: 10.9.0.2/24}}}
    db: {count: 2, on: sw1}
    client: {on: sw1, address6: "fd77::99"}
programs:
  app:
    on: [n1, n2]
    files: {/etc/app.conf: app.conf}
"""


@pytest.fixture
def build(tmp_path):
    def build(word="", content=b"", scenario=SCENARIO):
        (tmp_path / "app.conf").write_bytes(content)
        path = tmp_path / "own.scenario.yaml"
        path.write_text(f"{scenario}    run: [app, {json.dumps(word)}]\n    env: {{A: {json.dumps(word)}}}\n")
        return build_all(path)[0]

    return build


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("${mcast:n2.address}:80", "10.77.0.2:80"),
        ("[${mcast:client.address6}]", "[fd77::99]"),
        ("${mcast:n2.eth1.address} ${mcast:n2.eth0.address}", "10.9.0.2 10.77.0.2"),
        ("${mcast:self.eth1.address} ${mcast:peers.eth1.address}", "10.9.0.1 10.9.0.2"),
        ("${mcast:db.name}", "db1,db2"),
        ("${mcast:others.name join=' '}", "n2 db1 db2 client"),
        ('${mcast:all.number join=""}', "12345"),
        ("${mcast:peers format='{name}=http://{address}:2380'}", "n2=http://10.77.0.2:2380"),
        (r"${mcast:db format='node { ${x} {name} }' join='\n'}", "node { ${x} db1 }\nnode { ${x} db2 }"),
    ],
)
def test_placeholder_is_replaced_in_arguments_variables_and_files(build, text, expected):
    program = build(text, text.encode()).programs[0]
    assert program.argv[1] == program.environment[0][1] == expected
    assert program.fill_file(text.encode()) == expected.encode()


@pytest.mark.parametrize(
    "content",
    [
        b'{"a": {"b": 1}} ${x} ${mcast:-239.1.1.1} ${mcast:0:3} {print $1} {{ x }} {node} {address}\r\n\xe9',
        b'f"{self.address} {peer.name}" ${env:host.name}',
        b"\x7fELF\0${mcast:n1.address} ${mcast:typo}",
    ],
)
def test_other_text_and_binary_files_stay_unchanged(build, content):
    plan = build(content=content)
    assert plan.programs[0].fill_file(content) == content
    assert plan.assumptions == build().assumptions


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("${mcast:n1.adress}", 'unknown field "adress"'),
        ("${mcast:n3.address}", 'unknown host or interface "n3"'),
        ("${mcast:pears.name}", 'did you mean "peers"'),
        ("${mcast:all.eth1.address}", 'unknown interface "db1.eth1"'),
        ("${mcast:all format='{node}'}", 'unknown field "node"'),
        ("${mcast:all.name sep=','}", "invalid placeholder"),
        ("${mcast:n1.address", "invalid placeholder"),
        ("${mcast:address}", "must specify hosts and a field"),
        ("${mcats:n1.address}", "write ${mcast:n1.address}"),
        ("{mcast:n1.address}", "write ${mcast:n1.address}"),
    ],
)
def test_invalid_placeholder_is_reported_with_its_file_and_line(build, text, message):
    with pytest.raises(ScenarioError) as caught:
        build(text, f"first\nsecond {text}\n".encode())
    in_file, in_run, in_env = caught.value.problems
    assert (in_file.line, in_run.line, in_env.line) == (13, 14, 15)
    assert in_file.message == f"app.conf:2: {in_run.message}"
    assert message in in_run.message


def test_ipv6_placeholder_is_rejected_without_ipv6(build):
    with pytest.raises(ScenarioError, match="n1 has no IPv6 address"):
        build("${mcast:n1.address6}", scenario=SCENARIO.replace(', address6: "fd77::99"', ""))


def test_host_reference_without_the_prefix_stays_and_is_reported(build):
    plan = build(content=b"\n{n2.address}")
    (found,) = set(plan.assumptions) - set(build().assumptions)
    assert (found.file, found.line) == ("app.conf", 2)
    assert "write ${mcast:n2.address}" in found.reason


def test_stored_plan_contains_no_text_from_files(build):
    assert "hunter2" not in plan_file.dump(build(content=b"${mcast:db format='u:hunter2@{address}'}"))

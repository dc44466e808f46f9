"""No text of the user's reaches a masked page: every free-text field of the schema gets a unique marker."""

import base64
import html
import itertools
import json
import re
import zlib
from pathlib import Path

import pytest

from _mcast import cli
from _mcast.errors import ExitCode
from _mcast.scenario.source import parse, to_data
from multicast_harness import shipped

# <name> is a marker that is valid as a name, and <<text>> is one with spaces.
SCENARIO = """\
scenario: <<title>>
source: <<source>>
about: <<about>>
symptom: <<symptom>>
quirk: <<quirk>>
duration: 300s
speed: 50
topology: {use: ./<topology>.topology.yaml}
assumptions:
  - {kind: not-parsed, file: <config>.cfg, line: 3, text: <<line>>, reason: <<reason>>,
     parameters: {device: <<parameter>>}}
images:
  <image>: {registry: localhost/<repository>}
  <built>: {debian: <release>, packages: [<package>]}
  <unpacked>: {folder: <rootfs>}
  <packed>: {archive: <tarball>.tar}
network:
  switches:
    <switch>: {profile: juniper-ex, vlans: {44: {name: <vlan>}}}
    <own>: {profile: ./<profile>.profile.yaml, snooping: off}
  routers:
    <router>: {on: <switch>.44, querier: off}
  links:
    - {between: [<switch>, <own>], vlan: 44}
  nodes:
    <sender>: {on: <switch>, vlan: 44}
    <listener>: {on: <switch>, vlan: 44}
    <bonded>: {image: <image>, bond: {mode: active-backup, on: [<own>, <own>]}}
    <dual>: {nics: {<nic>: {on: <own>}, eth1: {on: <own>}}}
    <saved>:
      on: <own>
      firewall:
        iptables: |
          *filter
          :INPUT ACCEPT [0:0]
          :<chain> - [0:0]
          -A INPUT -j <chain>
          -A <chain> ! -i <interface> -d 239.0.0.0/8 -m comment --comment "<<comment>>" -j DROP
          COMMIT
    <typed>:
      on: <own>
      firewall:
        iptables: ["-A INPUT -d 239.0.0.0/8 -m comment --comment '<<remark>>' -j DROP"]
        ip6tables: ["-A INPUT -m comment --comment <word> -j DROP"]
    <filtered>:
      on: <own>
      firewall:
        nft: |
          table inet <table> {
            set <set> { type ipv4_addr; elements = { 239.192.3.20 } }
            chain <hook> {
              type filter hook input priority 0;
              ip daddr @<set> log prefix "<<prefix>>" drop comment "<<note>>"
            }
          }
    <closed>:
      on: <own>
      firewall:
        nft: |
          table ip <table> {
            chain <hook> { type filter hook input priority 0; policy drop; }
          }
traffic:
  <stream>: {group: 239.192.3.20, rate: 1/s, senders: [<sender>]}
  <ring>:
    corosync: [<sender>, <listener>]
    cluster_name: <cluster>
    config: |
      # <<header>>
      totem {
        cluster_name: <configured>
        transport: udpu
        key: <key>
      }
timeline:
  - {at: 5s, name: <step>, restart_node: <bonded>}
  - {at: 6s, install: {node: <bonded>, image: <built>}}
accept: [{code: subnet, subject: <listener>, why: <<why>>}]
variants:
  <fault>:
    about: <<purpose>>
    expect: [{deliver: <stream>, to: <listener>, from: <step>, result: all, why: <<why>>}]
  <overlay>:
    duration: 8s
    network:
      bridges: {<bridge>: {snooping: off}}
      nodes: {<guest>: {on: <bridge>}}
      vxlans: {<vxlan>: {group: 239.0.0.5, endpoints: {<listener>: <bridge>}}}
  <named>:
    duration: 8s
    network:
      switches:
        <edge>:
          profile: cisco-catalyst
          querier: on
          mlag_peer: <peer>
          lines: {snooping: "<edgefile>.cfg:2"}
          vlans: {44: {acl_in: <acl>, acl_out: <acl>}}
          acls: {<acl>: [{action: deny, protocol: igmp, line: "<aclfile>.cfg:7"}, {action: permit}]}
          ports:
            <port>: {vlan: 44, acl_in: <acl>}
            <shut>: {vlan: 44, state: down, lines: {state: "<portfile>.cfg:9"}}
            <channel>: {vlan: 44, members: [<member>, <second>], lacp: active}
        <peer>: {profile: cisco-catalyst, mlag_peer: <edge>, vlans: [44]}
      bridges:
        <docker>:
          snooping: off
          bond: {mode: 802.3ad, on: ["<edge>:<member>", "<edge>:<second>"]}
          forward_firewall:
            host: <hypervisor>
            interface: <uplink>
            iptables: "-A FORWARD -i <uplink> -j DROP"
      links: [[<edge>, <peer>], {between: [<switch>, <own>], vlan: 44}, [<switch>, <edge>]]
      nodes:
        <denied>: {on: "<edge>:<port>"}
        <cut>: {on: "<edge>:<shut>"}
        <hypervisor>: {on: <docker>}
        <container>: {on: <docker>}
    expect:
      - {deliver: <stream>, to: <denied>, result: all}
      - {deliver: <stream>, to: <cut>, result: all}
      - {deliver: <stream>, to: <container>, result: all}
  <changed>:
    duration: 8s
    network:
      switches:
        <edge>: {profile: cisco-catalyst, querier: on, vlans: [44], ports: {<port>: {vlan: 44}}}
      links: [{between: [<switch>, <own>], vlan: 44}, [<switch>, <edge>]]
      nodes: {<denied>: {on: "<edge>:<port>"}}
    timeline:
      - {at: 1s, configure: {switches: {<edge>: {vlans: {44: {name: <renamed>}}}}}}
      - {at: 1s, configure: {switches: {<edge>: {ports: {<spare>: {mtu: 1400}}}}}}
      - {at: 1s, configure: {switches: {<edge>: {acls: {<unused>: [{action: permit}]}}}}}
      - at: 2s
        configure:
          nodes: {<denied>: {on: "<edge>:<newport>"}}
          switches:
            <edge>:
              acls: {<newacl>: [{action: deny, line: "<newfile>.cfg:7"}]}
              ports: {<newport>: {vlan: 44, acl_out: <newacl>, lines: {acl_out: "<changefile>.cfg:3"}}}
    expect: [{deliver: <stream>, to: <denied>, result: all}]
  <fix>:
    role: fix
    network: {switches: {<switch>: {querier: on}}}
    expect: [{deliver: <stream>, to: <listener>, result: all, why: <<because>>}]
""" + "".join(
    f"  <{node}variant>:\n    duration: 8s\n    expect: [{{deliver: <stream>, to: <{node}>, result: all}}]\n"
    for node in ("saved", "typed", "filtered", "closed")
)
PROGRAMS = """\
scenario: <<title>>
source: <<source>>
duration: 1s
network:
  switches: {<switch>: {profile: class-d}}
  nodes:
    <sender>:
      on: <switch>
      linux:
        state: <state>
        commands:
          - ip link add name <device> type bridge
          - {run: nft -f -, input: table inet <ruleset>}
linux_states:
  <state>: {commands: [ip link add name <shared> type bridge]}
programs:
  <program>:
    run: [sh, -c, "echo <<output>> $<variable>; exec sleep 60", <argument>]
    on: <sender>
    env: {<variable>: <value>}
    files: {/run/<mounted>: <file>.scenario.yaml}
    private: [/run/<private>]
    cwd: /run/<private>
    logs: [/run/<mounted>, /run/<unmatched>]
expect:
  - {prints: <program>, line: <<missing>>, within: 500ms}
  - {never_prints: <program>, line: <<forbidden>>|<<output>>}
"""
TOPOLOGY = """\
topology: <<network>>
network:
  switches:
    <own>: {}
"""
PROFILE = """\
name: <profile>
title: <<model>>
vendor: <<vendor>>
class: C
inherits: class-c
about: <<manual>>
"""
VALIDATED = """
    arp_ip_target
    address address6 asmping auto_tie_breaker boot by cluster count crash date default_route delay destination
    discovery except exits fast_leave_ports fenced fixes found group groups heal heals kill_program link
    link_down link_up load longest_pause mac matrix mcfirst mesh mld_querier mld_router_ports
    no_unregistered_ports
    omping on_port others partition pause pause_program port power_off power_on primary program querier
    queries quorate receivers refused_groups repair reports reports_to restart_corosync restart_switch resume
    resume_program ring root router router_ports server shutdown silence sources ssmping start_mld_querier
    start_program start_querier starts static_groups stop_mld_querier stop_program stop_querier stops
    storm_control stream subnet subnet6 switch tie_breaker votes
    add_address restart_program interface_down interface_up proxy remove_address
    connections connects reload_corosync start_corosync stop_corosync
"""
"""Keys that take an address, a number, a date, or a name that is defined by another key."""
PLACEHOLDER = re.compile(r"<<(\w+)>>|<(\w+)>")
STYLES = ("foreign", "own")
OWN_WORDS = ("red", "old", "big", "low", "far", "few", "own", "key", "day", "top")


def markers(style):
    """Return a unique marker for each placeholder. "own" markers consist of words on the allowlist."""
    combinations = itertools.permutations(OWN_WORDS, 3)
    found = {}
    for match in PLACEHOLDER.finditer(SCENARIO + TOPOLOGY + PROFILE + "<folder><file>" + PROGRAMS):
        words = next(combinations)
        # A plan does not contain the names of VLANs, and the name of a release cannot contain hyphens.
        is_foreign = style == "foreign" or match[2] in {"vlan", "release"}
        words = ("zq" + "".join(words),) if is_foreign else words
        found.setdefault(match[0], (" " if match[1] else "-").join(words))
    return found


def planted(template, found):
    return PLACEHOLDER.sub(lambda match: found[match[0]], template)


def takes_text(schema, definitions):
    """Return whether a property accepts a string, or a mapping with keys that the user chooses."""
    if isinstance(schema, list):
        return any(takes_text(item, definitions) for item in schema)
    if not isinstance(schema, dict):
        return False
    if "$ref" in schema:
        target = definitions[schema["$ref"].rpartition("/")[2]]
        is_quantity = target.get("pattern", "").startswith(r"^\d")
        return "properties" not in target and not is_quantity and takes_text(target, definitions)
    if schema.get("type") == "string":
        return "enum" not in schema and "const" not in schema
    if isinstance(schema.get("additionalProperties"), dict) or "patternProperties" in schema:
        return True
    return takes_text([value for key, value in schema.items() if key != "properties"], definitions)


def keys_with_markers(data):
    if isinstance(data, dict):
        for key, value in data.items():
            if "zq" in json.dumps(value):
                yield key
            yield from keys_with_markers(value)
    elif isinstance(data, list):
        for item in data:
            yield from keys_with_markers(item)


def test_every_free_text_field_of_the_schema_has_a_marker():
    schema = json.loads((shipped.folder("schema") / "scenario.schema.json").read_text(encoding="utf-8"))
    fields = {
        key
        for definition in (schema, *schema["$defs"].values())
        for key, value in definition.get("properties", {}).items()
        if takes_text(value, schema["$defs"])
    }
    scenarios = [
        to_data(parse(planted(text, markers("foreign")), Path("scenario"))) for text in (SCENARIO, PROGRAMS)
    ]
    assert fields - set(keys_with_markers(scenarios)) == set(VALIDATED.split())


@pytest.fixture(
    scope="module",
    params=[
        *(pytest.param((style, 8), id=style) for style in STYLES),
        *(pytest.param((style, 200), id=f"{style}-200", marks=pytest.mark.sweep(0)) for style in STYLES),
    ],
)
def project(request, tmp_path_factory):
    """Return the folder of the runs of all variants, and the markers.

    A few alternatives of vendor defaults suffice to put each kind of statement about them in the reports.
    """
    style, alternatives = request.param
    found = markers(style)
    folder = tmp_path_factory.mktemp("masked") / found["<folder>"]
    folder.mkdir()
    files = {
        "<file>.scenario.yaml": SCENARIO,
        "<topology>.topology.yaml": TOPOLOGY,
        "<profile>.profile.yaml": PROFILE,
    }
    for name, template in files.items():
        (folder / planted(name, found)).write_text(planted(template, found), encoding="utf-8")
    scenario = folder / planted("<file>.scenario.yaml", found)
    options = ["-q", "--no-cache", f"--alternatives={alternatives}", "--folder", str(folder / "runs")]
    assert cli.execute(["predict", *options, str(scenario)]) is ExitCode.FAILED
    return folder / "runs", found


def text_of_report(project, variants, *options):
    """Return everything in a report, including the compressed details of a grid."""
    runs, found = project
    folders = [str(next(runs.glob(f"*-{found[f'<{variant}>']}-model-*"))) for variant in variants]
    file = runs.parent / "report.html"
    assert cli.execute(["report", *(folders or [str(runs)]), *options, "-o", str(file)]) is ExitCode.PASSED
    page = file.read_text(encoding="utf-8")
    packed = re.findall(r'"details": ?"([^"]+)"', page)
    return html.unescape(page) + "".join(zlib.decompress(base64.b64decode(item)).decode() for item in packed)


def leaked(text, found):
    squeezed = re.sub(r"[ _-]", "", text.lower())
    return {name for name, marker in found.items() if re.sub(r"[ -]", "", marker) in squeezed}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variants", "reader", "shown", "useful"),
    [
        (["fault"], "engineer", "<<why>>", "aged out"),
        (["fault", "fix"], "engineer", "<step>", "querier"),
        ([], "engineer", "<chain>", "-j DROP"),
        (["fault"], "customer", "<switch>", "set protocols igmp interface"),
        (["overlay"], "engineer", "<vxlan>", "233.252.0."),
        (["named"], "engineer", "<portfile>", "is shut down"),
        (["named"], "customer", "<shut>", "is shut down"),
        (["changed"], "engineer", "<renamed>", "configure"),
        (["savedvariant"], "engineer", "<<comment>>", "-m comment --comment"),
        (["savedvariant"], "customer", "<chain>", "drops the datagram in its firewall"),
        (["typedvariant"], "engineer", "<<remark>>", "iptables -A INPUT -d 233.252.0."),
        (["filteredvariant"], "engineer", "<set>", "ip daddr @"),
        (["closedvariant"], "engineer", "<hook>", "policy drop"),
    ],
)
def test_no_marker_reaches_a_masked_page(project, variants, reader, shown, useful):
    _, found = project
    if reader == "engineer":  # The advice for a customer takes too long to compute twice.
        assert shown in leaked(text_of_report(project, variants), found)
    masked = text_of_report(project, variants, "--mask", "--for", reader)
    assert leaked(masked, found) == set()
    assert "zq" not in re.sub(r"sha256-\S+|\"details\": ?\"[^\"]+\"", "", masked.lower())
    assert useful in masked


@pytest.mark.lab
def test_no_marker_of_a_program_reaches_a_masked_page(tmp_path):
    found = markers("foreign")
    scenario = tmp_path / planted("<file>.scenario.yaml", found)
    scenario.write_text(planted(PROGRAMS, found), encoding="utf-8")
    runs = tmp_path / "runs"
    code = cli.execute(["run", "--allow-programs", "--folder", str(runs), str(scenario)])
    if code is ExitCode.HOST_CANNOT:
        pytest.skip("this host cannot build labs; fix: follow the advice of mcast doctor")
    assert code is ExitCode.FAILED
    assert "<<missing>>" in leaked(text_of_report((runs, found), []), found)
    assert leaked(text_of_report((runs, found), [], "--mask"), found) == set()

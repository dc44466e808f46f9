"""The narrowest repairs of recorded hosts, and their lasting changes for the owner of each setting."""

import re
from ipaddress import ip_address
from itertools import permutations

import pytest

from _mcast.config.linux_commands import check_command
from _mcast.engine.netns.workloads.paths import Path
from _mcast_site.case.replica.fix_steps import fix_steps, fix_text
from _mcast_site.ingest.bundles import Inputs, Member, Snapshot
from _mcast_site.ingest.bundles.catalogue import file_kind
from _mcast_site.ingest.load import Site
from _mcast_site.replica.kernel_state.daemon_files import COROSYNC
from _mcast_site.replica.kernel_state.hosts import Snapshots
from _mcast_site.replica.kernel_state.model import SettingOwner
from _mcast_site.replica.lasting.completion import with_file_changes
from support.sites.recorded_documents import NFT, SAVE, corosync, nft
from support.sites.recorded_interfaces import RULES, bonded, bridged, link, plain

ADDRESSES = {f"n{number}": ip_address(f"10.0.0.1{number}") for number in (1, 2, 3)}
PATHS = [
    Path(sender=sender, receiver=receiver, source=source, destination=end, receiver_address=end, port=5405)
    for (sender, source), (receiver, end) in permutations(ADDRESSES.items(), 2)
]
INTERFACES, CLUSTER_FW = "/etc/network/interfaces", "/etc/pve/firewall/cluster.fw"
STANZA = "auto eno1\niface eno1 inet static\n  address 10.0.0.1N/24\n"
CONNECTED = (
    "10.0.0.0/24 dev eno1 proto kernel scope link src 10.0.0.1N\n"
    "local 10.0.0.1N dev eno1 table local proto kernel scope host src 10.0.0.1N\n"
)


def cited_lines(lasting):
    return tuple(map(int, re.findall(r"\(line (\d+)\)", lasting.text)))


def inputs(*hosts):
    """Return three hosts. Each has a plain adapter by default, and an N stands for its number."""
    members, snapshots = [], []
    for number, outputs in enumerate((*hosts, {}, {})[:3], 1):
        snapshot = Snapshot(name=f"n{number}", format="sosreport", host=f"n{number}")
        snapshots.append(snapshot)
        for name, text in (plain() | outputs).items():
            path = name if name.startswith("/") else ""
            origin = {"host": snapshot.host, "snapshot": snapshot, "kind": file_kind(path)}
            member = Member(
                name=f"n{number}/{name}", opener=None, command="" if path else name, path=path, **origin
            )
            members.append(
                member.with_text(text.replace(":0N:", f":0{number}:").replace(".1N", f".1{number}"))
            )
    return Inputs(members=tuple(members), snapshots=tuple(snapshots))


def compare(*hosts):
    return Snapshots(inputs(*hosts)).compare({name: [address] for name, address in ADDRESSES.items()})


def lasting_change(*hosts, command=""):
    """Return the lasting form of the first repair of n1 whose commands contain a text."""
    for suspect in compare(*hosts)[0].suspects:
        for repair in repairs(suspect) if suspect.repairs else [suspect.reset]:
            if command in "; ".join(commands(repair)):
                return with_file_changes(
                    Site(inputs=inputs(*hosts), given=(), arguments=("site",)), suspect, repair
                ).lasting
    raise AssertionError(f"no repair contains {command}")


def repairs(suspect):
    return suspect.repairs([path for path in PATHS if suspect.host in {path.sender, path.receiver}])


def commands(change):
    return list(map(str, change.commands))


def chains(*rules, policy="ACCEPT"):
    names = dict.fromkeys(rule.split()[0] for rule in rules)
    declared = [f":{name} {policy if name in {'INPUT', 'FORWARD'} else '-'} [0:0]" for name in names]
    return "\n".join(["*filter", *declared, *(f"-A {rule}" for rule in rules), "COMMIT", ""])


def proxmox(cluster_fw, **files):
    rules = ("INPUT -j PVEFW-HOST-IN", "PVEFW-HOST-IN -j DROP")
    return {SAVE: chains(*rules), CLUSTER_FW: f"[OPTIONS]\nenable: 1\n{cluster_fw}", **files}


def test_shared_proxmox_file_gets_one_change_for_both_directions():
    outputs = proxmox("[RULES]\nIN SSH(ACCEPT)\nIN DROP -p tcp\nIN DROP\nOUT DROP\n")
    suspects = [host.suspects[0] for host in compare(outputs, outputs, outputs)]
    corrections = [(suspect, repairs(suspect)[0]) for suspect in suspects]
    *temporary, shared = fix_steps(corrections)
    assert [(step.device, step.persist) for step in temporary] == [("n1", ()), ("n2", ()), ("n3", ())]
    assert all(step.commands and step.notes for step in temporary)
    assert shared.persist == (
        "IN ACCEPT -source 10.0.0.11,10.0.0.12,10.0.0.13 -p udp -dport 5405",
        "OUT ACCEPT -dest 10.0.0.11,10.0.0.12,10.0.0.13 -p udp -dport 5405",
    )
    assert cited_lines(corrections[0][1].lasting) == (6, 7)
    assert fix_text(corrections) == shared.text


@pytest.mark.parametrize(
    ("outputs", "path", "cited", "has_lines"),
    [
        (
            proxmox("", **{"/etc/pve/local/host.fw": "[RULES]\nIN DROP\n"}),
            "/etc/pve/local/host.fw",
            (2,),
            True,
        ),
        (proxmox("[RULES]\nGROUP closed\n[group closed]\nIN REJECT\n"), CLUSTER_FW, (6,), True),
        (proxmox("[IPSET blacklist]\n10.0.0.0/24\n"), CLUSTER_FW, (4,), False),
        (proxmox("[RULES]\nIN DROP -source 10.9.0.0/16\n"), "", (), False),
    ],
)
def test_proxmox_change_cites_the_dropping_line(outputs, path, cited, has_lines):
    lasting = repairs(compare(outputs)[0].suspects[0])[0].lasting
    assert (lasting.path, cited_lines(lasting), bool(lasting.lines)) == (path, cited, has_lines)
    assert lasting.is_shared == (path == CLUSTER_FW)


def firewalld(zone, rule="", services="ssh high-availability", flags=""):
    bodies = {
        "filter_INPUT": ["type filter hook input priority filter; policy accept;", "jump filter_INPUT_ZONES"],
        "filter_INPUT_ZONES": [f'iifname "eno1" goto filter_IN_{zone}'],
        f"filter_IN_{zone}": [f"jump filter_IN_{zone}_allow", "reject"],
        f"filter_IN_{zone}_allow": [rule],
    }
    text = "".join("\n".join((f"chain {name} {{", *rules, "}\n")) for name, rules in bodies.items())
    zones = f"internal\n  target: default\n  services: {services}\n\npublic\n  target: default\n"
    return {NFT: f"table inet firewalld {{\n{flags}{text}}}\n", "firewall-cmd --list-all-zones": zones}


INTERNAL = firewalld("internal", "udp dport 5405 accept")


@pytest.mark.parametrize("flags", ["", "flags owner\n"])
def test_interface_moves_to_the_zone_of_the_peers(flags):
    host = compare(firewalld("public", flags=flags), INTERNAL, INTERNAL)[0]
    move = repairs(host.suspects[0])[0]
    assert move.lasting.lines == (
        "firewall-cmd --zone=internal --change-interface=eno1",
        "firewall-cmd --zone=internal --change-interface=eno1 --permanent",
        "firewall-cmd --reload",
    )
    assert (bool(move.commands), bool(move.edits)) == (not flags, bool(flags))
    assert "udp dport 5405 accept" in (move.edits[0].text if flags else str(move.commands[0]))
    for each in (*move.commands, *move.undo):
        check_command(each)


@pytest.mark.parametrize(
    ("own", "peer"),
    [
        (firewalld("public"), firewalld("public")),
        (firewalld("public", services="ssh"), INTERNAL),
        (firewalld("public"), firewalld("internal", "udp dport 5405 accept; flush ruleset")),
        (firewalld("public"), firewalld("$(reboot)", "udp dport 5405 accept")),
    ],
)
def test_zone_is_opened_if_the_zone_of_the_peers_is_unusable(own, peer):
    found = [change.lasting.lines for change in repairs(compare(own, peer, peer)[0].suspects[0])]
    assert next(filter(None, found)) == (
        "firewall-cmd --permanent --zone=public --add-port=5405/udp",
        "firewall-cmd --reload",
    )


UDP_DROP = "-p udp -j DROP"
ACCEPT = "-s 10.0.0.12,10.0.0.13 -p udp --dport 5405 -j ACCEPT"


@pytest.mark.parametrize(
    ("outputs", "owner", "line"),
    [
        (
            {SAVE: chains("INPUT -j ufw-user-input", f"ufw-user-input {UDP_DROP}")},
            SettingOwner.UFW,
            "ufw prepend allow in proto udp from 10.0.0.12 to any port 5405",
        ),
        (
            {SAVE: chains("INPUT -j ufw-before-input", f"ufw-before-input {UDP_DROP}")},
            SettingOwner.UFW,
            f"-A ufw-before-input {ACCEPT}",
        ),
        (
            {SAVE: chains("FORWARD -j DOCKER-USER", "DOCKER-USER -j RETURN", policy="DROP")},
            SettingOwner.DOCKER,
            f"iptables-nft -I DOCKER-USER {ACCEPT}",
        ),
        (
            {SAVE: chains(f"INPUT {UDP_DROP}"), "/etc/iptables/rules.v4": chains(f"INPUT {UDP_DROP}")},
            SettingOwner.FILES,
            f"+ -A INPUT {ACCEPT}",
        ),
        (
            {
                NFT: nft("udp dport 5405 drop"),
                "/etc/nftables.conf": "\n" + nft("udp dport 5405 counter drop"),
            },
            SettingOwner.FILES,
            "+ ip saddr { 10.0.0.12, 10.0.0.13 } udp dport 5405 accept",
        ),
    ],
)
def test_exemption_is_written_for_the_owner_of_the_rule(outputs, owner, line):
    lasting = lasting_change(outputs, command="5405")
    assert (lasting.owner, lasting.lines[0]) == (owner, line)


def routed(routes, rules="", **others):
    return {"ip route show table all": routes + CONNECTED, "ip -4 rule list": RULES + rules, **others}


BOND = "auto v\niface bond0\n bond-slaves eno1 eno2\n bond-mode {}\niface v\n mtu 1500\n vlan-id {}\n"
BRIDGE = "auto vmbr0\niface vmbr0\n bridge-ports eno1\n bridge-vlan-aware yes\n bridge-vids {}\n"
TTL = {"sysctl -a": "net.ipv4.ip_default_ttl = 1\n"}
DETOUR = routed("10.0.0.12 via 10.0.0.1 dev eno1\n")
HOOK = "  post-up ip route add 10.0.0.12/32 via 10.0.0.1\n"


@pytest.mark.parametrize(
    ("outputs", "lines"),
    [
        (plain(mtu=1200) | {INTERFACES: f"{STANZA}  mtu 1200\n"}, ("- mtu 1200", "+ mtu 1500")),
        (plain(mtu=1200) | {INTERFACES: f"{STANZA}  mtu 1500\n"}, ()),
        (plain(mtu=1200) | {INTERFACES: STANZA}, ()),
        (plain(address="") | {INTERFACES: STANZA}, ()),
        (
            plain(address="10.0.0.1N/32") | {INTERFACES: STANZA.replace("/24", "/32")},
            ("- address 10.0.0.11/32", "+ address 10.0.0.11/24"),
        ),
        (DETOUR | {INTERFACES: STANZA + HOOK}, (f"- {HOOK.strip()}",)),
        (DETOUR | {INTERFACES: f"{STANZA}#{HOOK}"}, ()),
        (
            TTL
            | {
                "/etc/sysctl.d/1.conf": "net.ipv4.ip_default_ttl=2\n",
                "/etc/sysctl.d/9.conf": "net/ipv4/ip_default_ttl=1\n",
            },
            ("- net/ipv4/ip_default_ttl=1", "+ net/ipv4/ip_default_ttl=64"),
        ),
        (TTL | {"/etc/sysctl.conf": "net.ipv4.ip_default_ttl = 64\n"}, ()),
    ],
)
def test_lasting_change_quotes_the_patch_of_the_effective_line(outputs, lines):
    lasting = lasting_change(outputs)
    assert (lasting.lines, lasting.is_needed) == (lines, bool(lines))
    assert all(line[2:] in lasting.text for line in lines)


@pytest.mark.parametrize("outputs", [plain(mtu=1200), {SAVE: chains(f"INPUT {UDP_DROP}")}])
def test_owner_is_unknown_without_the_files_of_the_host(outputs):
    lasting = lasting_change(outputs)
    assert (lasting.owner, lasting.is_needed, lasting.lines) == (SettingOwner.UNKNOWN, True, ())


@pytest.mark.parametrize(
    ("running", "configured", "lines"),
    [
        (bonded(vlan=31), BOND.format(1, 31), ("- vlan-id 31", "+ vlan-id 30")),
        (bonded(mode="balance-rr"), BOND.format(0, 30), ("- bond-mode 0", "+ bond-mode active-backup")),
        (bonded(mode="balance-rr"), BOND.format(1, 30), ()),
    ],
)
def test_recreated_interface_is_compared_with_its_file(running, configured, lines):
    lasting = lasting_change(running | {INTERFACES: configured}, bonded(), bonded())
    assert lasting.lines == lines


@pytest.mark.parametrize(("listed", "removed"), [("5 7", ("- bridge-vids 5 7",)), ("2-99", ())])
def test_missing_bridge_vlan_is_compared_with_its_file(listed, removed):
    running = bridged("eno1  1 PVID Egress Untagged\n") | {INTERFACES: BRIDGE.format(listed)}
    lasting = lasting_change(running, bridged(), bridged())
    assert (lasting.lines[:1], lasting.is_needed) == (removed, bool(removed))


def vpn(route, rule="from all"):
    links = plain()["ip -d address"] + link("wg0", address="100.64.0.1/32", mac="02:00:00:00:0N:09")
    local = "local 100.64.0.1 dev wg0 table local proto kernel scope host src 100.64.0.1\n"
    return routed(f"{route} dev wg0 table 52\n{local}", f"5270:\t{rule} lookup 52\n") | {
        "ip -d address": links
    }


def test_route_precedes_its_rule_even_if_only_the_route_is_shared():
    peer = vpn("10.0.0.0/24") | {"ip -4 rule list": RULES}
    route, rule = compare(vpn("10.0.0.0/24"), peer, peer)[0].suspects
    assert commands(route.reset) == ["ip route del 10.0.0.0/24 dev wg0 table 52"]
    assert route.repairs is None
    assert commands(repairs(rule)[0]) == ["ip rule add priority 5269 to 10.0.0.0/24 lookup main"]
    assert route.reset.lasting.owner is rule.reset.lasting.owner is SettingOwner.VPN


def test_default_route_of_a_vpn_gets_an_exception_before_it_is_deleted():
    route, _ = compare(vpn("default"))[0].suspects
    exception, deletion = repairs(route)
    assert commands(exception) == ["ip route add throw 10.0.0.0/24 table 52"]
    assert deletion.commands == route.reset.commands
    assert deletion is not route.reset


@pytest.mark.parametrize("is_shared", [False, True])
def test_filter_precedes_its_qdisc(is_shared):
    def queue(rate):
        return {
            "tc -s qdisc show": f"qdisc tbf 1: dev eno1 root refcnt 2 rate {rate}Kbit burst 9Kb lat 9ms\n",
            "tc -s filter show dev eno1": "filter parent 1: protocol ip pref 1 matchall chain 0 handle 0x1\n",
        }

    host = compare(queue(8), queue(9) if is_shared else {})[0]
    assert [suspect.reset.commands[0].argv[1] for suspect in host.suspects] == ["filter", "qdisc"]


def test_rule_for_one_subnet_precedes_the_default_route_of_its_table():
    rule, _ = compare(vpn("default", "from all to 10.0.0.0/24"))[0].suspects
    assert rule.reset.commands[0].argv[:3] == ("ip", "rule", "del")
    assert rule.repairs is None


@pytest.mark.parametrize(("own", "usual"), [("8", "7"), ("17", "7"), ("", "7"), ("8", "")])
def test_every_edit_of_corosync_conf_adopts_the_version_of_the_peers(own, usual):
    def conf(version, token):
        return {COROSYNC: corosync(f"token: {token}\n" + f"config_version: {version}\n" * bool(version))}

    host = compare(conf(own, 9000), conf(usual, 3000), conf(usual, 3000))[0]
    assert len(host.suspects) == 2
    for suspect in host.suspects:
        lines = host.state.edited(suspect.reset.edits).files[COROSYNC].split("\n")
        assert [line.split()[1] for line in lines if "config_version" in line] == usual.split()


def test_outdated_corosync_conf_is_a_single_suspect():
    usual = {COROSYNC: corosync("token: 3000\nconfig_version: 17\nnetmtu: 1400\n")}
    host = compare({COROSYNC: corosync("token: 9000\nconfig_version: 7\n")}, usual, usual)[0]
    (suspect,) = host.suspects
    assert suspect.quote == "config_version: 7"
    updated = host.state.edited(suspect.reset.edits).files[COROSYNC]
    assert set(usual[COROSYNC].splitlines()) <= set(updated.splitlines())


def test_moved_node_gets_one_fix_for_its_address_and_its_file():
    usual = {COROSYNC: corosync("config_version: 7\n", address="10.0.0.1")}
    moved = {
        COROSYNC: usual[COROSYNC].replace(".11", ".21").replace(": 7", ": 8"),
        INTERFACES: STANZA.replace(".1N", ".21"),
    }
    hosts = plain(address="10.0.0.21/24") | moved, usual, usual
    host = compare(*hosts)[0]
    (reset,) = [each.reset for each in host.suspects if each.reset.commands and each.reset.edits]
    assert commands(reset) == ["ip address add 10.0.0.11/24 dev eno1"]
    assert host.state.edited(reset.edits).files[COROSYNC].startswith(usual[COROSYNC])
    lasting = lasting_change(*hosts, command=commands(reset)[0])
    assert lasting.lines == ("- address 10.0.0.21/24", "+ address 10.0.0.11/24")
    assert "10.0.0.21" in reset.alternative


def test_lasting_change_of_a_moved_address_includes_the_corrected_prefix_length():
    outputs = {
        "ip -d address": link("eno1") + link("eno2", address="10.0.0.1N/25"),
        INTERFACES: "auto eno1\niface eno1 inet manual\n"
        + STANZA.replace("eno1", "eno2").replace("/24", "/25"),
    }
    lasting = lasting_change(outputs, command="ip address add 10.0.0.11/24 dev eno1")
    assert {"- address 10.0.0.11/25", "+ address 10.0.0.11/24"} <= set(lasting.lines)


@pytest.mark.parametrize(
    ("method", "lines"), [("auto", ("- method=auto", "+ method=manual")), ("manual", ())]
)
def test_static_address_in_a_dhcp_profile_needs_a_lasting_change(method, lines):
    profile = "[connection]\nid=eno1\ntype=ethernet\ninterface-name=eno1\n[ipv4]\naddress1=10.0.0.1N/24\n"
    files = {"/etc/NetworkManager/system-connections/eno1.nmconnection": f"{profile}method={method}\n"}
    lasting = lasting_change(plain(address="") | files, command="ip address add 10.0.0.11/24 dev eno1")
    assert (lasting.lines, lasting.is_needed) == (lines, bool(lines))


def test_policy_does_not_belong_to_fail2ban_although_its_chain_calls_a_jail():
    listing = chains("INPUT -p tcp -m tcp --dport 22 -j f2b-sshd", "f2b-sshd -j RETURN", policy="DROP")
    assert lasting_change({SAVE: listing, "/etc/iptables/rules.v4": listing}).owner is SettingOwner.FILES


@pytest.mark.parametrize(
    ("files", "expected"),
    [({INTERFACES: STANZA.replace("eno1", "enp2s0")}, ["enp2s0"]), ({}, [])],
    ids=["named in the files", "no evidence"],
)
def test_lost_address_returns_to_one_of_two_adapters_only_with_evidence(files, expected):
    adapters = link("enp1s0") + link("enp2s0", mac="02:00:00:00:0N:02")
    host = compare({"ip -d address": adapters, **files})[0]
    added = [command.argv for suspect in host.suspects for command in suspect.reset.commands]
    assert [argv[-1] for argv in added if argv[:3] == ("ip", "address", "add")] == expected


def test_banned_peer_skips_the_jail_but_not_the_rest_of_the_firewall():
    listing = chains("INPUT -j f2b-all", "f2b-all -s 10.0.0.12/32 -j DROP")
    (ban,) = compare({SAVE: listing})[0].suspects
    repair = repairs(ban)[0]
    assert repair.lasting.owner is SettingOwner.FAIL2BAN
    assert repair.commands[0].argv[1:] == ("-I", "f2b-all", "-s", "10.0.0.12,10.0.0.13", "-j", "RETURN")

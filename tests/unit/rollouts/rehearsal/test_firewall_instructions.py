"""The commands that a runbook prints for firewalls. The real tools run them in a network namespace."""

import pytest

from _mcast_site.rollouts.procedures.instructions.model import CommandKind
from tests.unit.rollouts.rehearsal.host_steps import Node, failing, firewall_step, lines_of, run_isolated
from tests.unit.rollouts.rehearsal.node_archives import write_archives

V4, V6, NFT = "n1/etc/iptables/rules.v4", "n1/etc/iptables/rules.v6", "n1/etc/nftables.conf"
ZONE = "n1/etc/firewalld/zones/public.xml"
NETWORK = {"n1/etc/network/interfaces": "auto eno1\niface eno1 inet static\n  address 10.0.0.1/24\n"}
RULES = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p udp -j ACCEPT\nCOMMIT\n"
MORE_RULES = RULES.replace("COMMIT", "-A INPUT ! -s 10.9.0.0/24 -p tcp --dport 22 -j ACCEPT\nCOMMIT")
NAT = "*nat\n:POSTROUTING ACCEPT [0:0]\n-A POSTROUTING -o eno9 -j RETURN\nCOMMIT\n"
TABLE = "table inet site {\n\tchain input {\n\t\ttype filter hook input priority 0;\n\t\tdrop\n\t}\n}\n"
OPEN_TABLE = TABLE.replace("\t\tdrop", '\t\tudp dport 5405 accept comment "ring 0"\n\t\tdrop')
LISTING = "iptables -S; iptables -t nat -S; ip6tables -S; nft -s list table inet site || true"
FOREIGN_TABLE = "nft add table inet foreign"


def step(tmp_path, old, new):
    return firewall_step(tmp_path, NETWORK | old, NETWORK | new)


def load_commands(files):
    loaders = {V4: "iptables-restore", V6: "ip6tables-restore", NFT: "nft -f"}
    return "".join(f"{loaders[name]} {name.removeprefix('n1/')}\n" for name in files)


def booted(folder, files):
    """Return a node with some files, and the listing of its rules after a boot."""
    node = Node(folder)
    folder.mkdir()
    for name, text in files.items():
        node.write(name.removeprefix("n1"), text)
    return node, run_isolated(node, load_commands(files) + LISTING)


@pytest.mark.lab
@pytest.mark.parametrize(
    ("old", "new"),
    [
        pytest.param({V4: RULES, V6: RULES}, {V4: MORE_RULES, V6: RULES}, id="ipv4"),
        pytest.param({V4: MORE_RULES}, {V4: MORE_RULES, V6: RULES}, id="added-ipv6"),
        pytest.param({V4: MORE_RULES + NAT}, {V4: RULES}, id="removed-table"),
        pytest.param({NFT: TABLE}, {NFT: OPEN_TABLE}, id="nft-without-flush"),
        pytest.param({V4: RULES}, {NFT: TABLE}, id="iptables-to-nft"),
    ],
)
def test_commands_load_the_new_rules_and_undo_loads_the_old_rules(tmp_path, old, new):
    found = step(tmp_path, old, new)
    node, old_rules = booted(tmp_path / "node", old)
    _, new_rules = booted(tmp_path / "reference", new)
    commands, checks, undo = (
        node.script(lines_of(part)) for part in (found.commands, found.checks, found.undo)
    )
    only_files = node.script(line for line in lines_of(found.commands) if "/loaded-" not in line)
    check_fails = failing(checks)

    output = run_isolated(
        node,
        f"{load_commands(old)}{FOREIGN_TABLE}\n{check_fails}{only_files}{check_fails}{commands}{commands}{checks}"
        f"{LISTING}; echo =====\n{undo}{check_fails}{LISTING}; nft list table inet foreign >/dev/null",
    )

    assert not found.obstacles
    assert output.split("=====\n") == [new_rules, old_rules]


@pytest.mark.lab
def test_invalid_rules_stop_the_step_before_the_file_is_installed(tmp_path):
    found = step(tmp_path, {NFT: TABLE}, {NFT: TABLE.replace("drop", "jump missing")})
    node, _ = booted(tmp_path / "node", {NFT: TABLE})

    run_isolated(node, failing(node.script(lines_of(found.commands))))

    assert node.read("/etc/nftables.conf") == TABLE


def test_unchanged_file_of_the_other_address_family_is_not_loaded(tmp_path):
    found = step(tmp_path, {V4: RULES, V6: RULES}, {V4: MORE_RULES, V6: RULES})

    assert [file.path for file in found.commands[0].files] == ["/etc/iptables/rules.v4"]
    assert not any("rules.v6" in line for line in lines_of((*found.commands, *found.undo)))


def test_host_without_firewall_files_gets_no_firewall_commands(tmp_path):
    found = step(tmp_path, {}, {})

    assert [block.kind for block in (*found.commands, *found.undo)] == [CommandKind.MANUAL]


def test_change_in_a_terminal_session_is_an_obstacle(tmp_path):
    name, prompt = "n1/firewall.txt", "root@n1:~# iptables-save\n"

    assert step(tmp_path, {name: prompt + RULES}, {name: prompt + MORE_RULES}).obstacles


def test_firewalld_is_asked_for_each_changed_entry_of_a_zone(tmp_path):
    old = '<zone>\n  <service name="ssh"/>\n  <service name="http"/>\n</zone>\n'
    new = old.replace('service name="http"', 'port port="5405" protocol="udp"')

    checks = lines_of(step(tmp_path, {ZONE: old}, {ZONE: new}).checks)

    assert "shows yes firewall-cmd --zone=public --query-port=5405/udp" in checks
    assert "shows no firewall-cmd --zone=public --query-service=http" in checks


def test_edited_file_of_an_archive_is_installed_without_the_listed_tables(tmp_path):
    write_archives(tmp_path / "old", more={"/etc/iptables/rules.v4": RULES}, listing=RULES + NAT)
    write_archives(tmp_path / "new", more={"/etc/iptables/rules.v4": MORE_RULES}, listing=RULES + NAT)

    found = firewall_step(tmp_path, {}, {})

    assert not found.obstacles
    assert [file.content for file in found.commands[0].files] == [MORE_RULES]
    assert not any("nat" in line.split() for line in lines_of((*found.commands, *found.undo)))

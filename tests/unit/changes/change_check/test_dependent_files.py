"""Changes to guests, storage and their ports pass, and the nearest mistaken variant of each does not."""

import shutil
from pathlib import Path

import pytest

from multicast_harness import check_change
from support.changes.address_edits.site import NODES, healthy_site
from support.sites.editing import Files, append, sub, write

pytestmark = pytest.mark.slow
INTERFACES, FIRST = "pve*/etc/network/interfaces", "pve1/etc/network/interfaces"
STORAGE, EXPORTS, NAS = "pve1/etc/pve/storage.cfg", "nas/etc/exports", "nas/etc/network/interfaces"
GUEST = "pve1/etc/pve/qemu-server/100.conf"


def switch(text):
    return sub("cat1.cfg", r"\nend\n", f"\n{text}\nend\n")


def trunk(name, description, vlans, extra=""):
    settings = f" switchport mode trunk\n switchport trunk allowed vlan {vlans}{extra}"
    return switch(f"interface {name}\n description {description}\n{settings}")


SITE = [
    trunk("GigabitEthernet1/0/40", "nas eth0", "60"),
    trunk("GigabitEthernet1/0/41", "uplink", "10,100"),
    write(NAS, "auto eth0.60\niface eth0.60 inet static\n\taddress 10.51.60.5/24\n"),
    write(EXPORTS, "/tank 10.51.60.0/24(rw)\n"),
    write(STORAGE, "nfs: images\n\texport /tank\n\tserver 10.51.60.5\n\tcontent images\n"),
    write(GUEST, "memory: 512\nnet0: virtio=02:00:00:00:00:01,bridge=vmbr0,tag=100\n"),
]


@pytest.fixture(autouse=True)
def in_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def check(edits, preparation=(), accept_loss=()):
    healthy_site().write(Path("old"))
    for edit in (*SITE, *preparation):
        edit(Files(Path("old")))
    shutil.copytree("old", "new")
    for edit in edits:
        edit(Files(Path("new")))
    return check_change("old", "new", accept_loss=accept_loss)


def renumber(*files):
    return [sub(name, r"10\.51\.60\.", "10.51.61.") for name in files]


def firewall(host, hook, rule):
    chain = f"type filter hook {hook} priority 0; policy accept;\n{rule}"
    return write(f"{host}/etc/nftables.conf", f"table inet filter {{\nchain {hook} {{\n{chain}\n}}\n}}\n")


STORAGE_CHANGES = {
    "renumbering": (renumber(INTERFACES, NAS, STORAGE, EXPORTS), "passed"),
    "stale exports": (renumber(INTERFACES, NAS, STORAGE), "failed"),
    "server moves": ([sub(name, r"60\.5", "60.6") for name in (NAS, STORAGE)], "passed"),
    "stale mount": ([sub(NAS, r"60\.5", "60.6")], "failed"),
    "mistyped mount": ([sub(NAS, r"60\.5", "60.6"), sub(STORAGE, r"60\.5", "60.7")], "failed"),
    "new storage": ([append(STORAGE, "\npbs: backup\n\tserver 10.51.60.5\n")], "passed"),
    "absent server": ([append(STORAGE, "\npbs: backup\n\tserver 10.51.60.9\n")], "failed"),
    "unexported path": ([append(STORAGE, "\nnfs: iso\n\tserver 10.51.60.5\n\texport /iso\n")], "unverified"),
    "other path": ([sub(STORAGE, "/tank", "/pool")], "unverified"),
    "narrower exports": ([sub(EXPORTS, "0/24", "8/29")], "passed"),
    "exports omit nodes": ([sub(EXPORTS, "0/24", "0/29")], "failed"),
    "detached options": ([sub(EXPORTS, r"\(", " (")], "unverified"),
    "server drops telnet": ([firewall("nas", "input", "tcp dport 23 drop")], "passed"),
    "server drops NFS": ([firewall("nas", "input", "tcp dport 2049 drop")], "failed"),
}


@pytest.mark.parametrize(("edits", "status"), STORAGE_CHANGES.values(), ids=STORAGE_CHANGES)
def test_accepted_losses_do_not_hide_lost_storage(edits, status):
    assert check(edits, accept_loss=["vmbr0.60", "nas:"]).status == status


@pytest.mark.parametrize(("server", "files"), [("fd00::5", ["new/pve1/etc/cron.d/backup"]), ("fd01::5", [])])
def test_stale_ipv6_address_is_unverified(server, files):
    job = write("pve1/etc/cron.d/backup", f"0 1 * * * root rsync -a /srv [{server}]:/tank\n")
    address = append(NAS, "iface eth0.60 inet6 static\n\taddress fd00::5/64\n")
    result = check([sub(NAS, "fd00::5", "fd00::6")], [job, address], ["nas:"])
    assert [item.file for item in result.unverified] == files


def test_stale_address_in_unrecognised_file_is_unverified():
    job = write("pve1/etc/cron.d/backup", "0 1 * * * root rsync -a /srv 10.51.60.5:/tank\n")
    result = check(renumber(INTERFACES, NAS, STORAGE, EXPORTS), [job], ["vmbr0.60", "nas:"])
    assert [item.file for item in result.unverified] == ["new/pve1/etc/cron.d/backup"]


@pytest.mark.parametrize(
    ("server", "rule", "status"),
    [
        ("fd00::5", "ip6 daddr fd00::5 drop", "failed"),
        ("fd00::5", "ip6 daddr fd00::6 drop", "passed"),
        ("filer", "ip daddr 10.51.60.77 drop", "unverified"),
        ("filer", "ip daddr 10.51.60.77 udp dport 69 drop", "passed"),
    ],
)
def test_firewall_rule_is_evaluated_for_ipv6_and_unresolved_servers(server, rule, status):
    preparation = [
        sub(STORAGE, r"10\.51\.60\.5", server),
        append(FIRST, "\niface vmbr0.60 inet6 static\n\taddress fd00::11/64\n"),
        firewall("pve1", "output", "tcp dport 25 drop"),
    ]
    assert check([firewall("pve1", "output", rule)], preparation, ["firewall"]).status == status


def container(options):
    return [write("pve2/etc/pve/lxc/200.conf", f"net0: name=eth0,{options}\n")]


def vnet(tag):
    return [
        append(INTERFACES, "source /etc/network/interfaces.d/*\n"),
        write("pve1/etc/pve/sdn/zones.cfg", "vlan: lan\n\tbridge vmbr0\n"),
        write("pve1/etc/pve/sdn/vnets.cfg", f"vnet: web\n\tzone lan\n\ttag {tag}\n"),
    ]


GUEST_CHANGES = {
    "new guest": (container("bridge=vmbr0,tag=10,ip=10.51.10.80/24,gw=10.51.10.1"), "passed"),
    "address of a node": (container("bridge=vmbr0,tag=10,ip=10.51.10.11/24"), "failed"),
    "subnet of another VLAN": (container("bridge=vmbr0,tag=100,ip=10.51.10.80/24"), "failed"),
    "VLAN not on trunk": (container("bridge=vmbr0,tag=45"), "failed"),
    "missing bridge": (container("bridge=vmbr1"), "failed"),
    "copied MAC address": (container("bridge=vmbr0,tag=100,hwaddr=02:00:00:00:00:01"), "failed"),
    "other VLAN": ([sub(GUEST, "tag=100", "tag=10")], "failed"),
    "disconnected": ([sub(GUEST, "tag=100", "tag=100,link_down=1")], "unverified"),
    "move to VNet": ([*vnet(100), sub(GUEST, "vmbr0,tag=100", "web")], "passed"),
    "VNet not on trunk": (vnet(45), "failed"),
}


@pytest.mark.parametrize(("edits", "status"), GUEST_CHANGES.values(), ids=GUEST_CHANGES)
def test_new_and_edited_guests_are_traced(edits, status):
    assert check(edits).status == status


@pytest.mark.parametrize(
    ("feature", "vlans", "status"),
    [
        ("dhcp snooping", "100,200", "passed"),
        ("dhcp snooping", "10,100,200", "unverified"),
        ("arp inspection", "100,200", "unverified"),
    ],
)
def test_only_dhcp_snooping_may_follow_a_new_vlan(feature, vlans, status):
    edits = [switch("vlan 200"), sub("cat1.cfg", f"{feature} vlan 100", f"{feature} vlan {vlans}")]
    assert check(edits, [switch(f"ip dhcp snooping\nip {feature} vlan 100")]).status == status


def member(number, card, group=1):
    return trunk(
        f"GigabitEthernet1/0/{number}", f"pve1 {card}", "45", f"\n channel-group {group} mode active"
    )


BOND = [
    append(FIRST, "\nauto bond0\niface bond0 inet manual\n\tbond-slaves ens1 ens2\n\tbond-mode 802.3ad\n"),
    append(FIRST, "\nauto bond0.45\niface bond0.45 inet static\n\taddress 10.51.45.11/24\n"),
    trunk("Port-channel1", "pve1 bond0", "45"),
    member(30, "ens1"),
    member(31, "ens2"),
]


@pytest.mark.parametrize("group", [1, 2])
def test_member_may_move_only_within_its_lag(group):
    edits = [sub("cat1.cfg", r"description pve1 ens2\n(?: .*\n)*", "shutdown\n"), member(32, "ens2", group)]
    assert (check(edits, BOND).status == "passed") == (group == 1)


@pytest.mark.parametrize(
    "edit",
    [
        sub(FIRST, "802.3ad", "802.3ad\n\tbond-min-links 3"),
        sub("cat1.cfg", "pve1 bond0", "pve1 bond0\n port-channel min-links 3"),
    ],
    ids=["bond", "LAG"],
)
def test_minimum_above_the_number_of_members_fails(edit):
    assert check([edit], BOND).status == "failed"


@pytest.mark.parametrize("label", ["enp5s0", "enp6s0"])
def test_card_may_be_renamed_only_as_its_port_description_states(label):
    edits = [sub(FIRST, "eno1", "enp5s0"), sub("cat1.cfg", "pve1 eno1", f"pve1 {label}")]
    assert (check(edits).status == "passed") == (label == "enp5s0")


@pytest.mark.parametrize("switch_mtu", [9000, 1500])
def test_bridge_mtu_race_passes_only_if_both_values_work(switch_mtu):
    preparation = [switch(f"system mtu {switch_mtu}"), sub(INTERFACES, r"\tmtu 1500\n", "")]
    edits = [
        sub(INTERFACES, "iface eno1 inet manual", "iface eno1 inet manual\n\tmtu 9000"),
        sub(INTERFACES, "bridge-stp off", "bridge-stp off\n\tmtu 1500"),
    ]
    assert (check(edits, preparation).status == "passed") == (switch_mtu == 9000)


def copy_third_node(files):
    shutil.copytree("new/pve3", "new/pve4")


@pytest.mark.parametrize("server", ["ntp1", "ntp2"])
def test_new_node_may_only_copy_the_unrecognised_files_of_its_peers(server):
    preparation = [write(f"{node}/etc/chrony.conf", "pool ntp1\n") for node in NODES]
    entry = "node {\nname: pve4\nnodeid: 4\nring0_addr: 10.51.50.14\nring1_addr: 10.51.10.14\n}"
    edits = [
        copy_third_node,
        sub("pve4/etc/network/interfaces", r"\.13/", ".14/"),
        write("pve4/etc/hostname", "pve4\n"),
        write("pve4/etc/chrony.conf", f"pool {server}\n"),
        sub("**/corosync.conf", r"nodelist \{", f"nodelist {{\n{entry}"),
    ]
    files = {item.file for item in check(edits, preparation).unverified}
    assert ("new/pve4/etc/chrony.conf" in files) == (server == "ntp2")


def test_acceptance_is_not_advised_for_a_replaced_vlan_list():
    result = check([sub("cat1.cfg", "vlan 10,100", "vlan 45")])
    assert result.status == "failed"
    assert "--accept-loss" not in str(result)


@pytest.mark.parametrize(("relay", "status"), [("9", "passed"), ("8", "unverified")])
def test_relay_may_move_unchanged_with_its_vlan_interface(relay, status):
    routed = "vlan 70\ninterface Vlan70\n ip address 10.51.70.1 255.255.255.0\n ip helper-address 10.51.10.9"
    preparation = [switch(routed), trunk("GigabitEthernet1/0/42", "office", "70")]
    edits = [sub("cat1.cfg", r"70\n", "71\n"), sub("cat1.cfg", r"10\.9\n", f"10.{relay}\n")]
    assert check(edits, preparation, ["vlan:70"]).status == status

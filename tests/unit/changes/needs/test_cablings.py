"""The verdicts of check-change and rehearse for unknown ports, missing switches and unverified defaults."""

import shutil

import pytest

from _mcast_site.changes.change_check.needs_check import CablingQuestion
from _mcast_site.changes.needs.cablings import doubts
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.ingest.load import load_site
from multicast_harness import check_change, rehearse
from support.sites.editing import replace_descriptions
from support.sites.layouts import LAYOUTS

NODES = (1, 2, 3)
SINGLE_CARD = "auto eno1\niface eno1 inet static\n\taddress 10.1.20.1{n}/24\n"
CARD_AND_BOND = (
    "auto eno1\niface eno1 inet static\n\taddress 10.1.250.1{n}/24\n\n"
    "auto bond0\niface bond0 inet static\n\taddress 10.1.20.1{n}/24\n"
    "\tbond-slaves eno3 eno4\n\tbond-miimon 100\n\tbond-mode 802.3ad\n"
)
GATEWAY = "interface Vlan20\n ip address 10.1.20.1 255.255.255.0\n!\n"


def access_port(name, description, vlan=20, extra=""):
    name = f"GigabitEthernet1/0/{name}" if isinstance(name, int) else name
    return (
        f"interface {name}\n description {description}\n switchport access vlan {vlan}\n"
        f" switchport mode access\n spanning-tree portfast\n{extra}!\n"
    )


def write_site(folder, ports, interfaces=SINGLE_CARD, subnets=("10.1.20",)):
    """Write a unicast cluster of three nodes, and a switch unless ``ports`` is None."""
    entries = ""
    for n in NODES:
        file = folder / f"n{n}/etc/network/interfaces"
        file.parent.mkdir(parents=True)
        file.write_text(interfaces.format(n=n))
        rings = "".join(f"    ring{link}_addr: {subnet}.1{n}\n" for link, subnet in enumerate(subnets))
        entries += f"  node {{\n    name: n{n}\n    nodeid: {n}\n{rings}  }}\n"
    (folder / "corosync.conf").write_text(
        "totem {\n  version: 2\n  cluster_name: c\n  transport: knet\n}\n"
        f"nodelist {{\n{entries}}}\nquorum {{\n  provider: corosync_votequorum\n}}\n"
    )
    if ports is not None:
        vlans = "".join(f"vlan {vlan}\n!\n" for vlan in range(20, 60))
        header = "version 15.2\nhostname sw1\n!\nvtp mode transparent\nspanning-tree mode rapid-pvst\n!\n"
        (folder / "sw1.cfg").write_text(f"{header}{vlans}{ports}end\n")
    return folder


def lag_ports():
    ports = ""
    for n in NODES:
        ports += access_port(f"Port-channel{n}", f"n{n}")
        for member in (2 * n - 1, 2 * n):
            ports += access_port(member, f"n{n}", extra=f" channel-group {n} mode active\n")
    return ports


def server_ports(count=3, vlan=20, first=1):
    return "".join(access_port(number, f"srv{number}", vlan) for number in range(first, first + count))


def edited_copy(old, name, *edits):
    """Copy a site, and replace text in the files that match some patterns."""
    new = shutil.copytree(old, old.parent / name)
    for pattern, before, after in edits:
        for file in new.glob(pattern):
            assert before in file.read_text()
            file.write_text(file.read_text().replace(before, after))
    return new


def shut_down(description):
    return "sw1.cfg", f" description {description}\n", f" description {description}\n shutdown\n"


def predict(old, new=None, *steps):
    """Return "failed", "safe", "question" or "unverified", and the rehearsal."""
    result = rehearse(old, new, step=steps, lab=False, fencing="none")
    if result.status == "failed":
        return "failed", result
    if any(isinstance(item, CablingQuestion) for item in result.unapplied):
        return "question", result
    return ("safe" if len(result.unapplied) == 1 else "unverified"), result


def questions(report):
    return [item for item in report.unverified if isinstance(item, CablingQuestion)]


def save_cabling(result, folder, *replacements):
    text = "".join(f"{line}\n" for line in result.as_data()["guessed_cabling"])
    for before, after in replacements:
        assert before in text
        text = text.replace(before, after)
    (folder / "cables.csv").write_text(text)


def test_single_card_is_not_guessed_into_the_lag_of_a_bond(tmp_path):
    old = write_site(tmp_path / "old", lag_ports(), CARD_AND_BOND, ("10.1.250", "10.1.20"))

    status, result = predict(old, None, "restart n2")

    assert status == "safe"
    assert {before for _, before, _ in result.need_states} == {"healthy"}


@pytest.mark.parametrize("count", [3, 5])
def test_harm_on_every_possible_port_fails(tmp_path, count):
    old = write_site(tmp_path / "old", server_ports(count) + GATEWAY)

    assert predict(old, None, "restart sw1")[0] == "failed"


def test_harmless_change_of_alike_ports_is_safe(tmp_path):
    old = write_site(tmp_path / "old", server_ports(8) + GATEWAY)
    new = edited_copy(
        old, "new", ("sw1.cfg", "vtp mode transparent\n", "vtp mode transparent\nsystem mtu 9000\n")
    )

    assert questions(check_change(old, new, lab=False)) == []


@pytest.mark.parametrize("port", ["srv1", "srv5"])
def test_change_of_one_possible_port_asks_one_question(tmp_path, port):
    old = write_site(tmp_path / "old", server_ports(5) + GATEWAY)
    edited_copy(old, "interim", shut_down(port))

    status, result = predict(old, None, f"apply sw1 from {tmp_path / 'interim'}", "apply sw1")

    assert status == "question"
    assert sum(isinstance(item, CablingQuestion) for item in result.unapplied) == 1


def test_change_of_a_port_in_another_vlan_asks_nothing(tmp_path):
    old = write_site(tmp_path / "old", server_ports(5) + server_ports(5, vlan=30, first=11) + GATEWAY)

    assert questions(check_change(old, edited_copy(old, "new", shut_down("srv11")), lab=False)) == []


def test_unknown_vlan_of_the_cluster_is_varied(tmp_path):
    old = write_site(tmp_path / "old", server_ports(5) + server_ports(3, vlan=30, first=11))

    assert len(questions(check_change(old, edited_copy(old, "new", shut_down("srv11")), lab=False))) == 1


@pytest.mark.parametrize(
    ("corrections", "expected"),
    [((), "healthy"), ((("1/0/2", "1/0/5"),), "broken")],
    ids=["as-is", "corrected"],
)
def test_saved_cabling_settles_check_change(tmp_path, corrections, expected):
    old = write_site(tmp_path / "old", server_ports(5) + GATEWAY)
    new = edited_copy(old, "new", shut_down("srv5"))
    lines = list(check_change(old, new, lab=False).lines(show_all=False))
    text = "".join(
        f"{line}\n" for line in lines if line.count(",") == 3 and line.startswith(("  n", "  Device"))
    )
    for before, after in corrections:
        text = text.replace(before, after)
    (old / "cables.csv").write_text(text)

    report = check_change(old, new, lab=False, accept_loss=["sw1:GigabitEthernet1/0/5"])

    assert report.as_data()["needs"][0]["after"] == expected
    assert report.status == {"healthy": "passed", "broken": "failed"}[expected]


@pytest.mark.slow
@pytest.mark.parametrize(
    "layout", ["netplan-aruba", "centos-multicast", "lacp-mikrotik", "two-links-catalyst"]
)
def test_saved_cabling_gives_the_verdict_of_the_described_site(tmp_path, layout):
    switch = {"netplan-aruba": "cx1", "centos-multicast": "tor", "lacp-mikrotik": "crs"}.get(layout, "cat1")
    old = shutil.copytree(LAYOUTS / layout, tmp_path / "old")
    expected, _ = predict(old, None, f"restart {switch}")
    for file in (*old.glob("*.cfg"), *old.glob("*.rsc")):
        replace_descriptions(file)
    status, result = predict(old, None, f"restart {switch}")

    if status == "question":
        save_cabling(result, old)
        status, _ = predict(old, None, f"restart {switch}")

    assert status == expected


@pytest.mark.slow
def test_failover_across_a_missing_switch_is_a_question_until_it_is_stated_to_be_unmanaged(tmp_path):
    old = shutil.copytree(LAYOUTS / "netplan-aruba", tmp_path / "old")
    (old / "cx2.cfg").unlink()
    assert predict(old, None, "restart db2")[0] == "safe"

    status, result = predict(old, None, "restart cx1")
    assert status == "question"
    save_cabling(result, old)
    assert predict(old, None, "restart cx1")[0] == "question"
    save_cabling(result, old, ("missing-switch", "unmanaged"))
    assert predict(old, None, "restart cx1")[0] == "safe"


@pytest.mark.parametrize(
    ("edit", "count"),
    [
        (("n*/etc/network/interfaces", "/24\n", "/24\n\tmtu 9000\n"), 1),
        (("n*/etc/network/interfaces", "eno1", "eno1.30"), 1),
        (("corosync.conf", "transport: knet", "transport: udp"), 1),
        (("corosync.conf", "  version: 2\n", "  version: 2\n  token: 5000\n"), 0),
        (
            ("corosync.conf", "knet\n", "knet\n  interface {\n    linknumber: 0\n    mcastport: 5415\n  }\n"),
            0,
        ),
    ],
    ids=["mtu", "vlan", "multicast", "token", "udp-port"],
)
def test_missing_switch_matters_only_for_traffic_that_it_may_reject(tmp_path, edit, count):
    old = write_site(tmp_path / "old", None)

    assert len(questions(check_change(old, edited_copy(old, "new", edit), lab=False))) == count


def test_stated_unmanaged_switch_settles_a_larger_mtu(tmp_path):
    old = write_site(tmp_path / "old", None)
    (old / "version.txt").write_text("# corosync -v\nCorosync Cluster Engine, version '3.1.7'\n")
    new = edited_copy(old, "new", ("n*/etc/network/interfaces", "/24\n", "/24\n\tmtu 9000\n"))
    status, result = predict(old, new)
    assert status == "question"

    save_cabling(result, old, ("missing-switch", "unmanaged"))

    assert predict(old, new)[0] == "safe"


def test_new_tag_does_not_fail_because_the_switch_is_missing(tmp_path):
    old = write_site(tmp_path / "old", None)
    new = edited_copy(old, "new", ("n*/etc/network/interfaces", "eno1", "eno1.30"))

    status, result = predict(old, new, "apply n1", "apply n2", "apply n3")
    assert status == "question"

    save_cabling(result, old, ("missing-switch", "unmanaged"))
    assert predict(old, new, "apply n1", "apply n2", "apply n3")[0] == "failed"


def test_alike_ports_are_one_alternative(tmp_path):
    old = write_site(tmp_path / "old", server_ports(40) + GATEWAY)
    edits = [shut_down(f"srv{number}") for number in range(21, 41)]
    cablings = Cablings([load_site([old]), load_site([edited_copy(old, "new", *edits)])])

    assert len(list(cablings.alternatives(cablings.versions.states))) == len(NODES)


def test_search_that_reaches_its_bound_is_unverified(tmp_path, monkeypatch):
    old = write_site(tmp_path / "old", server_ports(5) + GATEWAY)
    new = edited_copy(old, "new", ("sw1.cfg", " description srv5\n", " description srv5\n mtu 9000\n"))
    assert questions(check_change(old, new, lab=False)) == []

    monkeypatch.setattr(doubts, "MAX_ALTERNATIVES", 1)

    assert len(questions(check_change(old, new, lab=False))) == 1


@pytest.mark.slow
def test_querier_on_a_missing_switch_does_not_fail_maintenance(tmp_path):
    old = shutil.copytree(LAYOUTS / "centos-multicast", tmp_path / "old")
    (old / "core.cfg").unlink()

    assert predict(old, None, "restart db2")[0] == "question"


@pytest.mark.slow
def test_missing_querier_fails_maintenance_and_a_wrong_repair(tmp_path):
    querier = "set protocols igmp interface vlan.20 version 2\n"
    layout = shutil.copytree(LAYOUTS / "pve5-multicast", tmp_path / "layout")
    old = edited_copy(layout, "old", ("ex2200.conf", querier, ""))
    wrong_repair = edited_copy(layout, "new", ("ex2200.conf", querier, querier.replace("20", "30")))

    assert predict(old, None, "restart pve2")[0] == "failed"
    assert predict(old, wrong_repair)[0] == "failed"


@pytest.mark.slow
def test_port_with_the_plain_name_of_a_host_outranks_its_console_port(tmp_path):
    ports = ""
    for n in NODES:
        ports += access_port(n, f"KVM-n{n}") + access_port(10 + n, f"n{n}")
    old = write_site(tmp_path / "old", ports + GATEWAY)
    edited_copy(old, "consoles", shut_down("KVM-n1"), shut_down("KVM-n2"))
    edited_copy(old, "nodes", shut_down("n1"), shut_down("n2"))

    assert predict(old, None, f"apply sw1 from {tmp_path / 'consoles'}", "apply sw1")[1].failure == ""
    assert predict(old, None, f"apply sw1 from {tmp_path / 'nodes'}", "apply sw1")[0] == "failed"


def test_ignored_line_counts_on_every_port_that_a_card_may_use(tmp_path):
    ports = server_ports() + access_port(4, "srv4", extra=" frobnicate\n")
    old = write_site(tmp_path / "old", ports + GATEWAY)
    port = "transport: knet\n  interface {\n    linknumber: 0\n    mcastport: 5415\n  }\n"
    new = edited_copy(old, "new", ("corosync.conf", "transport: knet\n", port))

    assert "frobnicate" in [item.text for item in check_change(old, new, lab=False).unverified]


@pytest.mark.parametrize(("gateway_vlan", "is_move"), [(21, True), (22, False)])
def test_renumbering_is_deliberate_if_the_same_switch_routes_the_new_vlan(tmp_path, gateway_vlan, is_move):
    ports = "".join(access_port(n, f"n{n} eno1") for n in NODES)
    new_gateway = f"interface Vlan{gateway_vlan}\n ip address 10.1.21.1 255.255.255.0\n!\n"
    old = write_site(tmp_path / "old", ports + GATEWAY + new_gateway, SINGLE_CARD + "\tgateway 10.1.20.1\n")
    new = edited_copy(
        old,
        "new",
        ("sw1.cfg", "access vlan 20", "access vlan 21"),
        ("*/etc/network/interfaces", "10.1.20.", "10.1.21."),
        ("corosync.conf", "10.1.20.", "10.1.21."),
    )

    report = check_change(old, new, lab=False)

    assert (report.losses == []) is is_move
    assert {item.file for item in report.unverified if item.line and "interfaces" in item.file} == set()

"""Interruptions that depend on the root bridge or on the vPC role are tested in their worst case."""

from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import check_change, rehearse
from support.sites import switch_effect_sites as sites
from support.sites.generated_sites import Site
from support.sites.switch_effect_sites import BOND, NODES, catalyst

pytestmark = pytest.mark.slow
RECONVERGENCE, SUSPENSION = AssumptionCode.TREE_RECONVERGENCE, AssumptionCode.MLAG_SUSPENSION
ROOT = "spanning-tree vlan 20 priority 4096"
PORTFAST = " spanning-tree portfast\n"
UPLINK = "interface GigabitEthernet1/0/24\n description core\n switchport mode trunk\n"


@pytest.fixture(autouse=True)
def _without_simulations(monkeypatch):
    monkeypatch.setattr(ChangeCheck, "networks", ())


def doubted_by_both(old, new):
    """Return the codes that withhold the pass, on which ``check-change`` and ``rehearse`` must agree."""
    report = check_change(old, new, lab=False)
    codes = {finding.code for finding in report.unverified}
    assert report.status == ("unverified" if codes else "passed")
    assert codes_of(rehearse(old, new, lab=False)) == codes
    return codes


def codes_of(rehearsal):
    assert not rehearsal.failure
    return {doubt.code for doubt in rehearsal.open_doubts} - {None}


def one_switch(folder, old, new):
    return sites.write_site(folder / "old", old), sites.write_site(folder / "new", new)


@pytest.mark.parametrize(
    ("mode", "port", "codes"),
    [("rapid-pvst", "", {RECONVERGENCE}), ("rapid-pvst", PORTFAST, set()), ("pvst", "", set())],
    ids=["rapid", "edge ports", "classic"],
)
def test_new_root_is_a_doubt_if_a_rapid_tree_can_block_the_nodes(tmp_path, mode, port, codes):
    old, new = (catalyst(more, port=port, mode=mode) for more in ("", ROOT))

    assert doubted_by_both(*one_switch(tmp_path, old, new)) == codes


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("", "spanning-tree vlan 30 priority 4096"),
        (ROOT, "spanning-tree vlan 20,30 priority 4096"),
        ("", "spanning-tree vlan 20 priority 32768"),
    ],
    ids=["other VLAN", "longer list", "default"],
)
def test_priority_that_stays_in_the_clusters_vlan_is_not_a_doubt(tmp_path, old, new):
    assert not doubted_by_both(*one_switch(tmp_path, catalyst(old, port=""), catalyst(new, port="")))


def test_path_cost_is_a_doubt_only_on_a_port_that_may_lead_to_a_switch(tmp_path):
    old, cost = catalyst(port="") + UPLINK, " spanning-tree cost 100\n"

    assert doubted_by_both(*one_switch(tmp_path / "uplink", old, old + cost)) == {RECONVERGENCE}
    assert not doubted_by_both(*one_switch(tmp_path / "hosts", old, catalyst(port=cost) + UPLINK))


def test_new_root_is_not_a_doubt_while_corosync_is_stopped(tmp_path):
    old, new = one_switch(tmp_path, catalyst(port=""), catalyst(ROOT, port=""))

    result = rehearse(
        old, new, step=["stop corosync on n1 n2 n3", "apply ash", "start corosync on n1 n2 n3"], lab=False
    )

    assert not codes_of(result)


@pytest.mark.parametrize(
    ("with_uplink", "codes"), [(("ash", "fir"), {RECONVERGENCE}), (("ash",), set())], ids=["loop", "no loop"]
)
def test_new_root_is_a_doubt_if_the_link_between_the_nodes_may_be_in_a_loop(tmp_path, with_uplink, codes):
    lines = dict.fromkeys(with_uplink, UPLINK)
    old = Site(switch_lines=lines)
    new = replace(old, switch_lines={**lines, "ash": f"{ROOT}\n{UPLINK}"})

    assert doubted_by_both(old.write(tmp_path / "old"), new.write(tmp_path / "new")) == codes


@pytest.mark.parametrize(
    ("port", "codes"), [("", {RECONVERGENCE}), (PORTFAST, set())], ids=["normal", "edge"]
)
def test_return_of_a_possible_root_is_a_doubt_if_it_can_block_the_nodes(tmp_path, port, codes):
    site = Site(nodes=dict.fromkeys(("n1", "n2", "n3"), "ash")).write(tmp_path)
    (site / "ash.cfg").write_text((site / "ash.cfg").read_text().replace(PORTFAST, port))

    assert codes_of(rehearse(site, step=["restart fir"], lab=False)) == codes


@pytest.mark.parametrize(
    ("steps", "codes"), [(["apply ash", "apply fir"], {RECONVERGENCE}), (["apply fir", "apply ash"], set())]
)
def test_root_guard_must_be_removed_before_the_root_moves(tmp_path, steps, codes):
    old, new = Site().write(tmp_path / "old"), Site(switch_lines={"ash": ROOT}).write(tmp_path / "new")
    lag = "interface Port-channel1\n"
    (old / "fir.cfg").write_text(
        (old / "fir.cfg").read_text().replace(lag, f"{lag} spanning-tree guard root\n")
    )

    assert codes_of(rehearse(old, new, step=steps, lab=False)) == codes


def with_second_link(folder, mode, vlans, more=""):
    """Write two switches that have a second link. ``more`` holds further lines for both of its ports."""
    lines = {}
    for name, peer in (("ash", "fir"), ("fir", "ash")):
        lines[name] = (
            f"interface GigabitEthernet1/0/24\n description {peer} Gi1/0/24\n switchport mode trunk\n"
        )
        lines[name] += f" switchport trunk allowed vlan {vlans}\n{more}"
    Site(switch_lines=lines).write(folder)
    for path in folder.glob("*.cfg"):
        path.write_text(path.read_text().replace("mode rapid-pvst", f"mode {mode}"))
    return folder


@pytest.mark.parametrize(
    ("before", "after"), [("", " spanning-tree cost 1\n"), (" shutdown\n", "")], ids=["cost", "new link"]
)
@pytest.mark.parametrize(
    ("mode", "vlans", "is_doubted"),
    [("mst", "1,20", False), ("mst", "1", True), ("rapid-pvst", "1", False), ("pvst", "1,20", True)],
)
def test_other_link_of_a_loop_must_take_over_rapidly(tmp_path, before, after, mode, vlans, is_doubted):
    old = with_second_link(tmp_path / "old", mode, vlans, before)
    new = with_second_link(tmp_path / "new", mode, vlans, after)

    assert (RECONVERGENCE in codes_of(rehearse(old, new, lab=False))) is is_doubted


def vpc_peer(name, *, native=1, legs=NODES):
    """Return a vPC peer. The nodes that are not in ``legs`` have their leg shut down."""
    peer, card = ("fir", 1) if name == "ash" else ("ash", 2)
    text = f"!Command: show running-config\nhostname {name}\nfeature lacp\nfeature vpc\nvlan 1,20,30\n"
    text += "vpc domain 1\n"
    trunk = " switchport mode trunk\n"
    text += f"interface port-channel9\n description {peer} peer-link\n{trunk} vpc peer-link\n"
    text += f"interface Ethernet1/49\n description {peer} Eth1/49\n{trunk} channel-group 9 mode active\n"
    trunk = f" switchport mode trunk\n switchport trunk native vlan {native}\n"
    for number in NODES:
        text += f"interface port-channel{number}\n{trunk} spanning-tree port type edge trunk\n vpc {number}\n"
        text += f"interface Ethernet1/{number}\n description n{number} eno{card}\n{trunk}"
        text += f" channel-group {number} mode active\n"
        text += "" if number in legs else " shutdown\n"
    return text


def vpc_site(folder, ash, fir):
    host = BOND.replace("static\n address 10.0.0.{number}/24", "manual")
    host += "auto bond0.20\niface bond0.20 inet static\n address 10.0.0.{number}/24\n"
    return sites.write_site(folder, ash, host, files={"fir.cfg": fir} if fir else {})


@pytest.mark.parametrize(("legs", "codes"), [(NODES, set()), ((1, 2), {SUSPENSION})], ids=["both", "one"])
def test_native_vlan_on_both_vpc_peers_is_a_doubt_only_for_a_node_with_one_leg(tmp_path, legs, codes):
    old = vpc_site(tmp_path / "old", vpc_peer("ash"), vpc_peer("fir", legs=legs))
    new = vpc_site(tmp_path / "new", vpc_peer("ash", native=30), vpc_peer("fir", native=30, legs=legs))

    ports = [f"{name}:port-channel{number}" for name in ("ash", "fir") for number in NODES]
    options = {"accept_loss": ports, "accept_degraded": True, "lab": False}

    report = check_change(old, new, **options)
    rehearsal = rehearse(old, new, step=["apply ash", "apply fir"], **options)

    assert {finding.code for finding in report.unverified} - {None} == codes
    assert codes_of(rehearsal) == codes


@pytest.mark.parametrize("has_peer", [True, False])
def test_port_type_on_only_one_vpc_peer_is_a_doubt(tmp_path, has_peer):
    edge = " spanning-tree port type edge trunk\n"
    ash, fir = (vpc_peer(name).replace(edge, "") for name in ("ash", "fir"))
    old = vpc_site(tmp_path / "old", ash, fir if has_peer else "")
    new = vpc_site(tmp_path / "new", vpc_peer("ash"), fir if has_peer else "")

    assert SUSPENSION in doubted_by_both(old, new)


def test_port_type_on_both_vpc_peers_passes(tmp_path):
    edge = " spanning-tree port type edge trunk\n"
    old = vpc_site(tmp_path / "old", *(vpc_peer(name).replace(edge, "") for name in ("ash", "fir")))
    new = vpc_site(tmp_path / "new", vpc_peer("ash"), vpc_peer("fir"))

    assert not doubted_by_both(old, new)


def test_default_that_only_one_vpc_peer_spells_out_passes(tmp_path):
    ash = vpc_peer("ash")
    old = vpc_site(tmp_path / "old", ash.replace(" switchport trunk native vlan 1\n", ""), vpc_peer("fir"))

    assert not doubted_by_both(old, vpc_site(tmp_path / "new", ash, vpc_peer("fir")))


def with_jumbo_leg(text):
    """Raise the MTU of the leg to n3."""
    for last_line in (" vpc 3\n", " channel-group 3 mode active\n"):
        text = text.replace(last_line, f"{last_line} mtu 9216\n")
    return text


def test_mtu_on_only_one_vpc_peer_fails_although_the_needs_are_met(tmp_path):
    ash, fir = vpc_peer("ash"), vpc_peer("fir")
    vlan_list = " switchport trunk allowed vlan 20\n"
    ash, fir = (text.replace(" switchport trunk native vlan 1\n", vlan_list) for text in (ash, fir))
    old, new = vpc_site(tmp_path / "old", ash, fir), vpc_site(tmp_path / "new", with_jumbo_leg(ash), fir)

    assert [loss.port for loss in check_change(old, new, lab=False).losses] == ["port-channel3"]
    assert rehearse(old, new, lab=False).status == "failed"


@pytest.mark.parametrize(
    ("later", "codes"),
    [(["apply fir", "start corosync on n3"], set()), (["start corosync on n3", "apply fir"], {SUSPENSION})],
    ids=["after both peers", "between the peers"],
)
def test_node_cannot_start_while_both_peers_suspend_its_vpc(tmp_path, later, codes):
    domain = "vpc domain 1\n"
    peers = [
        vpc_peer(name).replace(domain, f"{domain} no graceful consistency-check\n") for name in ("ash", "fir")
    ]
    old, new = vpc_site(tmp_path / "old", *peers), vpc_site(tmp_path / "new", *map(with_jumbo_leg, peers))

    assert codes_of(rehearse(old, new, step=["stop corosync on n3", "apply ash", *later], lab=False)) == codes


def test_vpc_mismatch_is_not_hidden_by_another_doubt_about_its_line(tmp_path):
    ash, fir = vpc_peer("ash"), vpc_peer("fir")
    old = vpc_site(tmp_path / "old", ash, fir)
    changed = ash.replace(" spanning-tree port type edge trunk\n vpc 3\n", " vpc 3\n")
    new = vpc_site(tmp_path / "new", changed, fir)

    assert {finding.code for finding in check_change(old, new, lab=False).unverified} == {None, SUSPENSION}
    assert SUSPENSION in codes_of(rehearse(old, new, lab=False))

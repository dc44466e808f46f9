"""A rehearsal withholds the pass if the recorded state or a hook contradicts its steps."""

import json

import pytest

from _mcast.assumptions import AssumptionCode
from multicast_harness import rehearse
from support.sites.collected_sites import (
    INTERFACES,
    WORKING,
    interfaces_file,
    listings,
    write_fix,
    write_site,
)

pytestmark = pytest.mark.slow

LINKS, ADDRESSES, RULES = "ip -j -d -s -s link show", "ip -j address show", "/etc/iptables/rules.v4"


def predicted_codes(folder, texts, edits, **options):
    old = write_site(folder / "old", overrides={3: texts})
    new = write_fix(folder / "new", {f"n3{path}": text for path, text in edits.items()})
    return {entry.code for entry in rehearse(old, new, lab=False, **options).assumptions}


@pytest.mark.parametrize("bridge", ["vmbr0", "vmbr1"])
def test_card_in_another_open_vswitch_bridge_withholds_the_pass(tmp_path, bridge):
    file = interfaces_file(3).replace("eth1", "vmbr0") + " ovs_type OVSBridge\n ovs_ports eth1\n"
    file += "auto eth1\niface eth1 inet manual\n ovs_type OVSPort\n ovs_bridge vmbr0\n"
    cards = json.loads(listings(3)[LINKS])
    cards[1] |= {"ifname": "vmbr0", "linkinfo": {"info_kind": "openvswitch"}}
    cards.append({"ifname": "eth1", "flags": WORKING, "mtu": 1500, "addr_info": [], "master": "ovs-system"})
    texts = {
        INTERFACES: file,
        "ovs-vsctl show": f"    Bridge {bridge}\n        Port eth1\n            Interface eth1\n",
        **dict.fromkeys((LINKS, ADDRESSES), json.dumps(cards)),
    }
    codes = predicted_codes(tmp_path, texts, {INTERFACES: f"{file} mtu 1500\n"})
    assert (AssumptionCode.UNSAVED_SETTING in codes) is (bridge == "vmbr1")


@pytest.mark.parametrize(("first", "second"), [("firewall", "network"), ("network", "firewall")])
def test_check_of_loaded_rules_fails_if_a_hook_runs_after_they_are_recorded(tmp_path, first, second):
    rules = "*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n"
    edits = {
        RULES: rules.replace("COMMIT", "-A INPUT -p udp -j ACCEPT\nCOMMIT"),
        INTERFACES: f"{interfaces_file(3)} post-up iptables -I INPUT -p icmp -j ACCEPT\n",
    }
    steps = tmp_path / "steps"
    steps.write_text(f"apply n3 {first} + apply n3 {second}")
    codes = predicted_codes(tmp_path, {RULES: rules, "iptables-save -c": rules}, edits, steps=steps)
    assert (AssumptionCode.UNMET_PRECONDITION in codes) is (first == "firewall")


@pytest.mark.parametrize(("partitions", "health"), [([(1, 2), (3,)], "broken"), ([(1, 2, 3)], "unknown")])
def test_removed_gateway_is_faulty_only_if_the_archives_show_the_loss(tmp_path, partitions, health):
    file = f"{interfaces_file(3)} post-up ip route add 10.0.0.0/25 via 10.9.0.77\n"
    old = write_site(tmp_path / "old", partitions, {3: {INTERFACES: file}})
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": interfaces_file(3)})
    assert rehearse(old, new, lab=False).need_states[0] == ("quorum", health, "healthy")

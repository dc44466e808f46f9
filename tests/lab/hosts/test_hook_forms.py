"""A booted node confirms each hook that the importer credits, and each that it calls ineffective."""

import shutil

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.host_settings.table import BRIDGE_OPTIONS
from multicast_harness import open_lab
from support.reference.machine import CACHE
from support.scenarios.booted_sites import NO_COROSYNC, write_site

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]

FILE = "/sys/class/net/BR/bridge/multicast_querier"
WRITE = f"echo 1 > {FILE}"
QUERIES = "mcast_querier 1 "
STANZAS = {
    "earlier": "auto eBR\niface eBR inet manual\n bridge-ports none\n",
    "port": "auto PORT\niface PORT inet manual\n",
    "bridge": "auto BR\niface BR inet manual\n bridge-ports PORT\n bridge-stp off\n",
    "upper": "auto BR.7\niface BR.7 inet manual\n",
    "later": "auto lBR\niface lBR inet manual\n bridge-ports none\n",
    "unstarted": "iface uBR inet manual\n bridge-ports none\n",
}
SHOW = (
    "ip -d address show BR; ip -d link show PORT; ip -d address show xBR; bridge mdb show dev BR; "
    "bridge vlan show dev PORT; bridge vlan global show dev BR vid 1; ip route show dev BR"
)
SPELLINGS = (
    "( echo 1 > /sys/devices/virtual/net/$IFACE/bridge/multicast_querier )",
    '/bin/echo -n "1">"/sys/class/net/${IFACE}/bridge/multicast_querier" 2>/dev/null || true',
    f"(sleep 1 && /usr/bin/printf '1' >> {FILE}); true # remark",
    f"echo 1 | tee {FILE} > /dev/null || exit 0",
    "sh -c 'echo 1 > /sys/class/net/$IFACE/bridge/multicast_querier'",
    f'/bin/bash -c "{WRITE}"',
    "/sbin/ip l s dev $IFACE type bridge mcast_querier 1",
)
FILTERING = "echo 1 > /sys/class/net/BR/bridge/vlan_filtering"
COMMANDS = {
    "echo 2 > /sys/class/net/PORT/brport/multicast_router": ["mcast_router 2"],
    "echo 1 > /sys/class/net/PORT/brport/multicast_fast_leave": ["fastleave on"],
    "echo 0 > /sys/class/net/PORT/brport/multicast_flood": ["mcast_flood off"],
    "echo 1 > /sys/class/net/PORT/brport/multicast_to_unicast": ["mcast_to_unicast on"],
    "echo 1400 > /sys/class/net/BR/mtu": ["mtu 1400"],
    "bridge link set dev PORT fastleave on mcast_flood off mcast_router 2": [
        "fastleave on",
        "mcast_router 2",
    ],
    "ip link set PORT type bridge_slave mcast_fast_leave on mcast_to_unicast on": ["fastleave on"],
    "ip link set BR mtu 1400 allmulticast on": ["mtu 1400", "ALLMULTI"],
    "ip address add 192.0.2.9/24 dev BR": ["192.0.2.9/24"],
    "ip address add 198.51.100.9/24 dev BR; ip route add 203.0.113.0/24 via 198.51.100.1 dev BR": [
        "via 198.51.100.1"
    ],
    "bridge mdb add dev BR port PORT grp 239.1.1.1 permanent": ["239.1.1.1 permanent"],
    f"{FILTERING}; bridge vlan add vid 44 dev PORT pvid untagged": ["vlan_filtering 1", "44 PVID"],
    f"{FILTERING}; ip link set BR type bridge mcast_vlan_snooping 1": ["mcast_vlan_snooping 1"],
    f"{FILTERING}; bridge vlan global set dev BR vid 1 mcast_querier 1": [QUERIES],
    "ip link add xBR type bridge mcast_querier 1": [QUERIES],
    "ip link add link BR name xBR type vlan id 444": ["id 444"],
    "ip link add xBR type vxlan id 555 group 239.1.1.1 dstport 0 dev BR": ["vxlan id 555"],
    "ip link set BR type bridge stp_state 1 forward_delay 400": ["stp_state 1", "forward_delay 400"],
    "brctl stp BR on; brctl setfd BR 4; brctl setmaxage BR 7": [
        "stp_state 1",
        "forward_delay 400",
        "max_age 700",
    ],
    "brctl addbr xBR; ip link add yBR link BR type vlan id 9; brctl addif xBR yBR": ["xbr"],
}
INEFFECTIVE = (
    ("bridge", f"pre-up {WRITE}"),
    ("bridge", "pre-up ip link set BR type bridge mcast_querier 1"),
    ("bridge", f"post-up echo 1>{FILE}"),
    ("bridge", f"post-up echo on > {FILE}"),
    ("bridge", f"post-up {WRITE.replace('class', 'devices')}"),
    ("bridge", f"post-up {WRITE.replace('multicast', 'mcast')}"),
    *((stanza, f"post-up {WRITE}") for stanza in ("earlier", "port", "unstarted")),
    *((stanza, f"post-up {SPELLINGS[0]}") for stanza in ("port", "upper")),
)


def credited_forms():
    """Yield the stanza and the line of each form, and the texts that show its effect."""
    for stanza, phase in (("bridge", "up"), ("upper", "pre-up"), ("upper", "post-up"), ("later", "pre-up")):
        yield stanza, f"{phase} {WRITE}", [QUERIES]
    for command, effects in (dict.fromkeys(SPELLINGS, (QUERIES,)) | COMMANDS).items():
        yield "bridge", f"post-up {command}", effects
    others = {"0": "1", "1": "2", "2": "3", "4096": "512"}
    values = {option.keyword: others.get(option.default, "2000") for option in BRIDGE_OPTIONS.values()}
    values["mcast_snooping"] = "0"
    del values["mcast_vlan_snooping"]  # It has no file in sysfs.
    pairs = [f"{key} {value} " for key, value in values.items()]
    yield "bridge", f"post-up ip link set BR type bridge {''.join(pairs)}", pairs
    writes = "; ".join(f"echo {value} > /sys/class/net/BR/bridge/{key}" for key, value in values.items())
    yield "bridge", f"post-up {writes.replace('mcast_hash', 'hash').replace('mcast', 'multicast')}", pairs


def named(text, number):
    return text.replace("BR", f"br{number}").replace("PORT", f"eth0.{number}")


def test_hooks_take_effect_at_boot_exactly_as_the_importer_states(tmp_path):
    brctl = CACHE / "bridge-utils/sbin/brctl"
    if not brctl.exists():
        pytest.skip("brctl is missing; fix: .ci/unpack bridge-utils")
    forms = [*credited_forms(), *((*form, []) for form in INEFFECTIVE)]
    text, lines = "auto eth0\niface eth0 inet static\n address 10.0.0.1/24\n", []
    for number, (place, hook, _) in enumerate(forms, 10):
        for name, stanza in STANZAS.items():
            if name == place:
                text += named(f"{stanza} {hook}\n", number)
                lines.append(text.count("\n"))
            elif name == "bridge":
                text += named(stanza, number)
    configuration = read(text, platform="linux-ifupdown2")
    used = {line.number for line, status, _ in configuration.coverage if status is LineStatus.USED}
    files = {**NO_COROSYNC, "n1/etc/network/interfaces": text, "n1/usr/sbin/brctl": ""}
    scenario = write_site(tmp_path, "", files)
    shutil.copy(brctl, tmp_path / "n1/usr/sbin/brctl")

    with open_lab(scenario, backend="virtual", folder=tmp_path / "runs") as lab:
        script = "; echo ==; ".join(named(SHOW, number) for number, _ in enumerate(forms, 10))
        states = lab.nodes["n1"].run("sh", "-c", script, check=False).stdout.split("==\n")
        assert {error.unit for error in lab.boot_errors} == {"networking.service"}  # the ineffective hooks

    wrong = []
    for (stanza, hook, effects), line, state in zip(forms, lines, states, strict=True):
        if effects:
            is_confirmed = line in used and all(effect in state for effect in effects)
        else:
            is_confirmed = line in configuration.device.ineffective_hooks and QUERIES not in state
        if not is_confirmed:
            wrong.append(f"{stanza}: {hook} (used: {line in used})\n{state}")
    assert not wrong, "\n".join(wrong)

"""Restores the kernel settings of a network namespace."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from _mcast.config.linux_commands import command
from .links import Links
from .listings import Recording, Row, StateOption, defaults
from .model import RestoreStep, StateClass

_NEIGHBOUR = """anycast_delay=100 app_solicit base_reachable_time_ms=30000 delay_first_probe_time=5
    gc_stale_time=60 interval_probe_time_ms=5000 mcast_resolicit mcast_solicit=3 proxy_delay=80 proxy_qlen=64
    retrans_time_ms=1000 ucast_solicit=3 unres_qlen_bytes=212992"""
_DEFAULTS = {
    "ipv4": defaults("""ip_forward ip_default_ttl=64 ip_local_port_range=32768+60999 ip_local_reserved_ports
        ip_no_pmtu_disc ip_nonlocal_bind ip_forward_use_pmtu ip_unprivileged_port_start=1024 ip_early_demux=1
        ipfrag_low_thresh=3145728 ipfrag_high_thresh=4194304 ipfrag_max_dist=64 ipfrag_time=30 fwmark_reflect
        icmp_echo_ignore_all icmp_echo_ignore_broadcasts=1 igmp_link_local_mcast_reports=1 igmp_qrv=2
        igmp_max_memberships=20 igmp_max_msf=10 udp_l3mdev_accept raw_l3mdev_accept=1 route.min_pmtu=552
        route.mtu_expires=600 fib_multipath_hash_policy fib_multipath_use_neigh"""),
    "ipv6": defaults("""bindv6only ip_nonlocal_bind ip6frag_low_thresh=3145728 ip6frag_high_thresh=4194304
        ip6frag_time=60 fwmark_reflect icmp.echo_ignore_all icmp.echo_ignore_multicast
        route.mtu_expires=600"""),
    "core": defaults("xfrm_larval_drop=1"),
    "netfilter": defaults("""nf_conntrack_udp_timeout=30 nf_conntrack_udp_timeout_stream=120
        nf_conntrack_generic_timeout=600 nf_conntrack_checksum=1 nf_conntrack_frag6_timeout=60
        nf_conntrack_frag6_low_thresh=3145728 nf_conntrack_frag6_high_thresh=4194304"""),
    "bridge": defaults("""bridge-nf-call-arptables=1 bridge-nf-call-iptables=1 bridge-nf-call-ip6tables=1
        bridge-nf-filter-pppoe-tagged bridge-nf-filter-vlan-tagged bridge-nf-pass-vlan-input-dev"""),
    "ipv4.conf": defaults("""accept_local accept_redirects=1 arp_accept arp_announce arp_evict_nocarrier=1
        arp_filter arp_ignore arp_notify bc_forwarding bootp_relay disable_policy disable_xfrm
        drop_gratuitous_arp drop_unicast_in_l2_multicast force_igmp_version forwarding medium_id
        igmpv2_unsolicited_report_interval=10000 igmpv3_unsolicited_report_interval=1000
        ignore_routes_with_linkdown promote_secondaries proxy_arp proxy_arp_pvlan route_localnet rp_filter
        secure_redirects=1 send_redirects=1 shared_media=1 src_valid_mark"""),
    "ipv6.conf": defaults("""accept_redirects=1 accept_untracked_na disable_ipv6 disable_policy forwarding
        drop_unicast_in_l2_multicast drop_unsolicited_na force_forwarding force_mld_version force_tllao
        hop_limit=64 ignore_routes_with_linkdown keep_addr_on_down mldv1_unsolicited_report_interval=10000
        mldv2_unsolicited_report_interval=1000 mtu ndisc_evict_nocarrier=1 ndisc_notify ndisc_tclass proxy_ndp
        suppress_frag_ndisc=1 use_oif_addrs_only"""),
    "ipv4.neigh": defaults(f"{_NEIGHBOUR} locktime=100"),
    "ipv6.neigh": defaults(f"{_NEIGHBOUR} locktime"),
}
"""The settings that are restored, with the defaults of Linux 6.1."""
_HOST_LIMITS = defaults("""core.rmem_default=212992 core.rmem_max=212992 core.wmem_default=212992
    core.wmem_max=212992 core.optmem_max=20480 core.netdev_max_backlog=1000 core.netdev_budget=300
    ipv4.neigh.default.gc_thresh3=1024 ipv6.neigh.default.gc_thresh3=1024 ipv6.mld_max_msf=64 ipv6.mld_qrv=2
    netfilter.nf_conntrack_max=8192""")
"""The limits that all namespaces share, with their lowest defaults. Only a lower value can cause a fault."""
_IRRELEVANT = re.compile(
    # The results of address configuration are restored as addresses and routes.
    r"accept_(?:ra\w*|dad|source_route)|\w*(?:_dad|dad_\w+)|autoconf|addr_gen_mode|max_(?:addresses|desync\w+)"
    r"|(?:ra|router|regen|temp|ioam6)_\w+|use_(?:tempaddr|optimistic)|stable_secret"
    # Logging, and other views of the settings above.
    r"|log_martians|tag|unres_qlen|base_reachable_time|retrans_time"
)
_KEY = re.compile(r"net\.(?:(ipv[46]\.(?:conf|neigh))\.([^.]+)|(\w+))\.([\w.-]+)")
_STRUCTURAL = re.compile(
    r"ip_forward|forwarding|ip_nonlocal_bind|\w+_l3mdev_accept|igmp_max_\w+|bridge-nf-call.*"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class _Sysctl:
    """A setting with the key ``net.GROUP.SCOPE.NAME``, or ``net.GROUP.NAME`` if ``scope`` is empty.

    ``interface`` equals the scope if that is an interface of the replica, and is otherwise empty.
    """

    group: str
    scope: str
    interface: str
    name: str
    value: str
    row: Row


def read_sysctls(recording: Recording, links: Links) -> list[StateOption]:
    """Return the recorded settings that a namespace has, in an order in which they can be written."""
    rows: dict[str, Row] = {}
    for member in recording.find(r"sysctl -a"):
        for row in recording.read(member) or ():
            is_assignment = row.words[1:2] == ("=",)  # The row is "KEY = VALUE".
            if is_assignment:
                rows[row.words[0]] = row
    if "net.ipv4.ip_default_ttl" not in rows:  # Every complete listing has this key.
        recording.missing.append("some sysctls" if rows else "sysctls")
    options = []
    for key in rows:
        option = _option(recording, links, key, rows)
        if option is not None:
            options.append(option)
    return sorted(options, key=_write_order)


def _write_order(option: StateOption) -> tuple[bool, int]:
    """Sort "all" before the interfaces that it affects, and keep each low threshold below its high one."""
    is_low_threshold = "_low_" in option.name
    if not is_low_threshold:
        is_per_interface = bool(option.interface)
        return is_per_interface, 0
    # A low threshold is lowered before its high threshold, and raised after it. Both are global settings.
    # Numbers without leading zeros sort by their length first.
    is_lowered = (len(option.value), option.value) < (len(option.default), option.default)
    position = -1 if is_lowered else 1
    return False, position


def _option(recording: Recording, links: Links, key: str, rows: Mapping[str, Row]) -> StateOption | None:
    """Convert one sysctl. Return None if it is not restored, and record that if it could matter."""
    sysctl = _parse_sysctl(key, rows[key], links)
    if sysctl is None:
        return None
    if _is_lowered_host_limit(key, sysctl.value) and not _has_free_entries(key, rows):
        recording.note(sysctl.row, "this limit applies to the whole machine, so the replica cannot lower it")
    # The scope "default" only affects new interfaces, and "all.forwarding" is another name of ip_forward.
    has_restored_scope = sysctl.scope in {"", "all", *links}
    if not has_restored_scope or key == "net.ipv4.conf.all.forwarding":
        return None
    default = _default_value(sysctl, links)
    if default is None:
        if sysctl.scope:
            _note_unknown_setting(recording, sysctl, rows)
        return None
    return StateOption(
        state_class=StateClass.SYSCTL,
        interface=sysctl.interface,
        name=f"net.{sysctl.group}.*.{sysctl.name}" if sysctl.interface else key,
        value=sysctl.value,
        default=default,
        prefix=("sysctl", key),
        row=sysctl.row,
        is_structural=_STRUCTURAL.fullmatch(sysctl.name) is not None,
    )


def _parse_sysctl(key: str, row: Row, links: Links) -> _Sysctl | None:
    """Parse a row of ``sysctl -a``. Return None unless it is a network setting."""
    parts = _KEY.fullmatch(key)
    if parts is None:
        return None
    scoped_group, written_scope, global_group, name = parts.groups("")
    scope = written_scope.replace("/", ".")  # sysctl prints the dots in an interface name as slashes.
    return _Sysctl(
        group=scoped_group or global_group,
        scope=scope,
        interface=scope if scope in links else "",
        name=name,
        # An empty value cannot be written. It is an empty list of ports, for which port 0 is equivalent.
        value=" ".join(row.words[2:]) or "0",
        row=row,
    )


def _has_free_entries(key: str, rows: Mapping[str, Row]) -> bool:
    """Return whether a key is the size of a connection tracking table that is at most half full."""
    usage = rows.get("net.netfilter.nf_conntrack_count")
    if key != "net.netfilter.nf_conntrack_max" or usage is None:
        return False
    count, limit = usage.words[-1], rows[key].words[-1]
    return count.isdecimal() and limit.isdecimal() and 2 * int(count) <= int(limit)


def _is_lowered_host_limit(key: str, value: str) -> bool:
    """Return whether a sysctl is a limit that all namespaces share, and is below its lowest default."""
    lowest_default = _HOST_LIMITS.get(key.removeprefix("net."))
    if not lowest_default or not re.fullmatch(r"[0-9]{1,18}", value):
        return False
    return int(value) < int(lowest_default)


def _default_value(sysctl: _Sysctl, links: Links) -> str | None:
    """Return the value that a sysctl has in a new namespace, or None if the replica does not restore it."""
    default = _DEFAULTS.get(sysctl.group, {}).get(sysctl.name)
    if default is None:
        return None
    if sysctl.name == "mtu":  # The IPv6 MTU starts as the MTU of its interface.
        return str(links[sysctl.interface].mtu) if sysctl.interface else sysctl.value
    is_ipsec_switch = sysctl.group == "ipv4.conf" and sysctl.name in {"disable_policy", "disable_xfrm"}
    if is_ipsec_switch and sysctl.scope == "lo":  # The kernel exempts the loopback interface from IPsec.
        return "1"
    return default


def _note_unknown_setting(recording: Recording, sysctl: _Sysctl, rows: Mapping[str, Row]) -> None:
    """Record that a setting of one or all interfaces is not restored, unless it is unset or irrelevant."""
    parameters = {"interface": sysctl.interface} if sysctl.interface else {}
    # The default of a newer kernel's setting is unknown, but new interfaces probably have it.
    for_new_interfaces = rows.get(f"net.{sysctl.group}.default.{sysctl.name}")
    if for_new_interfaces is not None and for_new_interfaces.words[2:] == sysctl.row.words[2:]:
        parameters["effect"] = "default"
    written_scope = sysctl.scope.replace(".", "/")
    quoted = sysctl.row.quoting(f"net.{sysctl.group}.{written_scope}:")
    recording.note_unknown(quoted, {sysctl.name: sysctl.value}, _IRRELEVANT, **parameters)


def dad_steps(links: Links) -> Iterator[RestoreStep]:
    """Yield the steps that disable duplicate address detection, which delays each address by up to 2 s."""
    scopes = ["default"]  # This covers the interfaces that later steps create, but not the adapters.
    for link in links.values():
        is_adapter = not link.kind and link.name != "lo"
        if is_adapter:
            scopes.append(link.name.replace(".", "/"))
    for scope in scopes:
        yield RestoreStep(command=command("sysctl", "-w", f"net.ipv6.conf.{scope}.accept_dad=0"))


def sysctl_steps(options: Sequence[StateOption]) -> Iterator[RestoreStep]:
    """Yield the steps for the settings that differ from the default, or that a write to "all" changes."""
    changed_for_all = set()
    for option in options:
        name = option.name.rpartition(".")[2]
        is_changed = option.value != option.default
        if is_changed and not option.interface:
            # ip_forward is another name of "all.forwarding".
            changed_for_all.add("forwarding" if name == "ip_forward" else name)
        may_be_overwritten = bool(option.interface) and name in changed_for_all
        if is_changed or may_be_overwritten:
            yield option.row.step(option.set_to(option.value))

"""The table of the spanning tree statements that determine how long a port blocks after link-up."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from enum import Flag, auto

from _mcast_site.model.tree_settings import Edge, TreeProtocol
from ..setting_index import CISCO_LIKE, COMWARE


class Scope(Flag):
    """The places in which a statement is valid."""

    SWITCH = auto()
    VLAN = auto()
    PORT = auto()


@dataclass(frozen=True, slots=True)
class TreeStatement:
    """One form of a statement, and the fields of ``TreeScopeSettings`` that it sets.

    The groups ``mode``, ``forward_delay_s`` and ``max_age_s`` of the pattern supply further values, and the
    groups ``vlans`` and ``ports`` select the scope. The negated form sets ``negated``, or else restores the
    defaults. If ``protocols`` is not empty, the statement has an effect only with these protocols.
    """

    platforms: Collection[str]
    scope: Scope
    pattern: str
    values: Mapping[str, object] = field(default_factory=dict)
    negated: Mapping[str, object] = field(default_factory=dict)
    protocols: Collection[TreeProtocol] = ()
    block: str = ""
    """The start of the line that opens the enclosing block, if the statement does not name the protocol."""
    has_other_effects: bool = False
    """Whether the statement also does something that the device model lacks, such as enabling a guard."""


MODES: Mapping[str, TreeProtocol] = {
    **dict.fromkeys(("stp", "802.1d", "stp-compatible"), TreeProtocol.STP),
    **dict.fromkeys(("rstp", "802.1w", "rstp-operation"), TreeProtocol.RSTP),
    **dict.fromkeys(("mst", "mstp", "802.1s", "mstp-operation"), TreeProtocol.MSTP),
    **dict.fromkeys(("rapid-pvst", "rpvst", "vbst", "vstp"), TreeProtocol.RAPID_PVST),
    "pvst": TreeProtocol.PVST,
}
_MODE = rf"(?P<mode>{'|'.join(MODES).replace('.', '[.]')})"
_DELAY = r"(?P<forward_delay_s>[4-9]|[12]\d|30)"
_AGE = r"(?P<max_age_s>[6-9]|[1-3]\d|40)"
_TIMER = rf"(?:forward-(?:time|delay) {_DELAY}|max(?:imum)?-age {_AGE})"
_VLANS = r"vlan(?:-id)? (?P<vlans>\d[\d,-]*)"
_PORTS = r"(?:ethernet )?(?P<ports>(?:[A-Za-z]{1,3}|\d+/[A-Z]?)?\d[\w/,-]*)"
_GUARD = "(?: bpduguard)?(?: shutdown-on-violation)?"

_ON, _OFF = {"runs": True}, {"runs": False}
_EDGE, _ACCESS_EDGE, _NO_EDGE = ({"edge": edge} for edge in (Edge.ON, Edge.ACCESS, Edge.OFF))
_AUTO, _NO_AUTO = {"auto_edge": True}, {"auto_edge": False}
_PER_VLAN = (TreeProtocol.PVST, TreeProtocol.RAPID_PVST)
_SINGLE = (TreeProtocol.STP, TreeProtocol.RSTP, TreeProtocol.MSTP)

_IOS, _NXOS, _EOS, _SG = ("cisco-ios",), ("cisco-nxos",), ("arista-eos",), ("cisco-sg",)
_OS9, _OS10, _DELL_N = ("dell-os9",), ("dell-os10",), ("dell-n",)
_CX, _PROCURVE, _HUAWEI = ("aos-cx",), ("procurve",), ("huawei",)
_FASTPATH, _IRONWARE = ("fastpath", "dell-n"), ("fastiron", "netiron")
_VRP = (*COMWARE, "huawei")
_ENABLED_GLOBALLY = (*_SG, *_CX, *_PROCURVE, *_FASTPATH)
_SWITCH, _VLAN, _PORT = Scope.SWITCH, Scope.VLAN, Scope.PORT
_OS9_BLOCK = "protocol spanning-tree"

PROTOCOL_STATEMENTS = (
    TreeStatement((*CISCO_LIKE, *_ENABLED_GLOBALLY, *_OS10), _SWITCH, f"spanning-tree mode {_MODE}"),
    TreeStatement((*_PROCURVE, *_FASTPATH), _SWITCH, f"spanning-tree force-?version {_MODE}"),
    TreeStatement(
        _PROCURVE, _SWITCH, rf"spanning-tree priority \d+ force-version {_MODE}", has_other_effects=True
    ),
    TreeStatement(_VRP, _SWITCH, "stp mode (?P<mode>stp|rstp|mstp|vbst)"),
    TreeStatement(COMWARE, _SWITCH, "stp mode pvst", {"protocol": TreeProtocol.RAPID_PVST}),
    TreeStatement(_OS9, _SWITCH, f"{_OS9_BLOCK} 0", {"protocol": TreeProtocol.STP}, has_other_effects=True),
    TreeStatement(_OS9, _SWITCH, f"{_OS9_BLOCK} (?P<mode>rstp|mstp)", has_other_effects=True),
    TreeStatement(
        _OS9, _SWITCH, f"{_OS9_BLOCK} pvst", {"protocol": TreeProtocol.RAPID_PVST}, has_other_effects=True
    ),
)
"""The statements that select the protocol. They are read first, because other statements depend on them."""

_ENABLING = (
    TreeStatement(_ENABLED_GLOBALLY, _SWITCH, "spanning-tree(?: enable)?", _ON, _OFF),
    TreeStatement(_EOS, _SWITCH, "spanning-tree mode none", _OFF),
    TreeStatement((*_IOS, *_NXOS), _SWITCH, f"spanning-tree {_VLANS}", _ON, _OFF, _PER_VLAN),
    TreeStatement(_EOS, _SWITCH, f"spanning-tree {_VLANS}", {"runs": None}, _OFF),
    TreeStatement((*_SG, *_DELL_N), _PORT, "spanning-tree disable", _OFF),
    TreeStatement(_OS10, _SWITCH | _PORT, "spanning-tree disable", _OFF, _ON),
    TreeStatement(_OS10, _SWITCH, f"spanning-tree {_VLANS} disable", _OFF, protocols=_PER_VLAN),
    TreeStatement(_FASTPATH, _PORT, "spanning-tree port mode", _ON, _OFF),
    TreeStatement(_OS9, _SWITCH, "disable", _OFF, _ON, block=_OS9_BLOCK),
    TreeStatement(_OS9, _PORT, "spanning-tree(?: 0)?", _ON, _OFF),
    TreeStatement(_VRP, _SWITCH, "stp global enable", _ON, _OFF),
    TreeStatement(_VRP, _SWITCH | _PORT, "stp enable", _ON, _OFF),
    TreeStatement(_VRP, _SWITCH | _PORT, "stp disable", _OFF, _ON),
    TreeStatement(_IRONWARE, _VLAN | _PORT, "spanning-tree", _ON, _OFF),
    TreeStatement(_IRONWARE, _VLAN, "spanning-tree 802-1w|rstp", {**_ON, "protocol": TreeProtocol.RSTP}),
    TreeStatement(_CX, _PORT, "spanning-tree bpdu-filter", {"always_forwards": True}),
    TreeStatement(_PROCURVE, _SWITCH, f"spanning-tree {_PORTS} bpdu-filter", {"always_forwards": True}),
)
_TIMERS = (
    TreeStatement((*_EOS, *_ENABLED_GLOBALLY), _SWITCH, f"spanning-tree {_TIMER}", protocols=_SINGLE),
    TreeStatement(_EOS, _SWITCH, f"spanning-tree {_TIMER}", protocols=_PER_VLAN),
    TreeStatement(
        (*_IOS, *_NXOS, *_OS10, *_CX, *_PROCURVE, *_FASTPATH),
        _SWITCH,
        f"spanning-tree {_VLANS} {_TIMER}",
        protocols=_PER_VLAN,
    ),
    TreeStatement(
        (*_IOS, *_NXOS, *_OS10), _SWITCH, f"spanning-tree mst {_TIMER}", protocols=(TreeProtocol.MSTP,)
    ),
    TreeStatement(_OS10, _SWITCH, f"spanning-tree rstp {_TIMER}", protocols=(TreeProtocol.RSTP,)),
    TreeStatement(_OS9, _SWITCH, f"(?:{_VLANS} )?{_TIMER}", block=_OS9_BLOCK),
    # These platforms count in hundredths of a second.
    TreeStatement(_VRP, _SWITCH, f"stp timer (?:forward-delay {_DELAY}|max-age {_AGE})00"),
    TreeStatement(_IRONWARE, _VLAN, f"spanning-tree (?:802-1w )?{_TIMER}"),
)
_EDGES = (
    TreeStatement(_IOS, _PORT, "spanning-tree portfast(?: edge)?", _ACCESS_EDGE),
    TreeStatement(_IOS, _PORT, "spanning-tree portfast(?: edge)? trunk", _EDGE),
    TreeStatement(_IOS, _PORT, "spanning-tree portfast (?:disable|normal)", _NO_EDGE),
    TreeStatement(_IOS, _PORT, "spanning-tree portfast network", _NO_EDGE, has_other_effects=True),
    TreeStatement((*_IOS, *_DELL_N), _SWITCH, "spanning-tree portfast(?: edge)? default", _ACCESS_EDGE),
    TreeStatement(_NXOS, _PORT, "spanning-tree port type edge", _ACCESS_EDGE),
    TreeStatement(_NXOS, _PORT, "spanning-tree port type edge trunk", _EDGE),
    TreeStatement(_NXOS, _PORT, "spanning-tree port type normal", _NO_EDGE),
    TreeStatement(_NXOS, _PORT, "spanning-tree port type network", _NO_EDGE, has_other_effects=True),
    TreeStatement(_NXOS, _SWITCH, "spanning-tree port type edge default", _ACCESS_EDGE),
    TreeStatement(_EOS, _PORT, "spanning-tree portfast(?: edge)?", _EDGE),
    TreeStatement(_EOS, _PORT, "spanning-tree portfast network", _NO_EDGE | _NO_AUTO, has_other_effects=True),
    TreeStatement(_EOS, _PORT, "spanning-tree portfast auto", _AUTO, _NO_AUTO),
    TreeStatement(_SG, _PORT, "spanning-tree portfast", _EDGE, _NO_EDGE | _NO_AUTO),
    TreeStatement(_SG, _PORT, "spanning-tree portfast auto", _NO_EDGE | _AUTO),
    TreeStatement(_DELL_N, _PORT, "spanning-tree portfast", _EDGE, _NO_EDGE),
    TreeStatement(_FASTPATH, _PORT, "spanning-tree edgeport", _EDGE),
    TreeStatement(_FASTPATH, _PORT, "spanning-tree auto-edge", _AUTO, _NO_AUTO),
    TreeStatement(_OS10, _PORT, "spanning-tree port type edge", _EDGE),
    TreeStatement(_OS9, _PORT, f"spanning-tree 0 portfast{_GUARD}", _EDGE, protocols=(TreeProtocol.STP,)),
    TreeStatement(
        _OS9, _PORT, f"spanning-tree rstp edge-port{_GUARD}", _EDGE, protocols=(TreeProtocol.RSTP,)
    ),
    TreeStatement(
        _OS9, _PORT, f"spanning-tree mstp edge-port{_GUARD}", _EDGE, protocols=(TreeProtocol.MSTP,)
    ),
    TreeStatement(_OS9, _PORT, f"spanning-tree pvst edge-port{_GUARD}", _EDGE, protocols=_PER_VLAN),
    TreeStatement(_CX, _PORT, "spanning-tree port-type admin-edge", _EDGE),
    TreeStatement(_PROCURVE, _SWITCH, f"spanning-tree {_PORTS} admin-edge-port", _EDGE),
    TreeStatement(_PROCURVE, _SWITCH, f"spanning-tree {_PORTS} auto-edge-port", _AUTO, _NO_AUTO),
    TreeStatement(_VRP, _PORT, "stp edged-port(?: enable)?", _EDGE),
    TreeStatement(_VRP, _PORT, "stp edged-port disable", _NO_EDGE | _NO_AUTO),
    TreeStatement(_HUAWEI, _SWITCH, "stp edged-port default", _EDGE),
    TreeStatement(_IRONWARE, _PORT, "(?:spanning-tree 802-1w|rstp) admin-edge-port", _EDGE),
)
OTHER_STATEMENTS = (*_ENABLING, *_TIMERS, *_EDGES)

JUNOS_STATEMENT = (
    rf"protocols {_MODE}(?: vlan (?P<vlan>\S+))?"
    rf"(?: interface (?P<interface>\S+))?(?: (?P<flag>edge|disable)| {_TIMER}| (?P<other>.+))?"
)
"""Matches every statement below a spanning tree protocol of Junos."""

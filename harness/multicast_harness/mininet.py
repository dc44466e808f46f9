"""Snooping switches for Mininet scripts. This module requires the ``mininet`` package.

``SWITCHES`` maps the names that ``mn --switch`` accepts to subclasses of ``SnoopingSwitch``.
"""

from _mcast.engine.mininet_addon.switches import CLASSES as SWITCHES
from _mcast.engine.mininet_addon.switches import SnoopingSwitch

__all__ = ["SWITCHES", "SnoopingSwitch"]

"""Snooping switches and topologies for Mininet's ``--custom`` option.

Example: ``mn --custom THIS-FILE --topo two-switches,8 --switch juniper-ex``

``mcast mininet`` prints the full command line. mn executes this file and imports the names that the file
defines.
"""

import sys

from mininet import node as _node

from _mcast.engine.mininet_addon import reachability as _hearing
from _mcast.engine.mininet_addon import switches as _switches
from _mcast.engine.mininet_addon import topologies as _topologies

switches = _switches.CLASSES
topos = _topologies.BUILDERS
tests = {"mcast": _hearing.mcast}


def findController():  # type: ignore[no-untyped-def]  # noqa: N802  mn's own name
    """Return the default controller class, which ``mn`` uses if no --controller option is given.

    The harness's snooping switches do not need a controller.
    """
    ours = any(word.removeprefix("--switch=").partition(",")[0] in switches for word in sys.argv)
    return _node.NullController if ours else _node.findController()

"""The names for adding a backend, a show command or a configuration format.

The guide "Extending the harness" has an example of each.
"""

from _mcast.analysis.observations.model import Arrived, Membership, Sent
from _mcast.analysis.observations.schedule import first_due
from _mcast.engine.common.base import Backend
from _mcast.engine.runner.backends import register
from _mcast_site.facts.snooping import Family, QuerierSeen
from _mcast_site.ingest.configs.base.line_coverage import LineCoverage
from _mcast_site.ingest.configs.base.platform import Platform
from _mcast_site.ingest.configs.syntax.blocks import statements
from _mcast_site.ingest.outputs.base.output_format import ParseContext, define_format
from _mcast_site.model.devices import Device, state

__all__ = [
    "Arrived",
    "Backend",
    "Device",
    "Family",
    "LineCoverage",
    "Membership",
    "ParseContext",
    "Platform",
    "QuerierSeen",
    "Sent",
    "define_format",
    "first_due",
    "register",
    "state",
    "statements",
]

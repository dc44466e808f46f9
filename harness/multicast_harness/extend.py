"""The names for adding a backend, a show command or a configuration format.

The guide "Extending the harness" has an example of each.
"""

from multicast_harness._internal.analysis.observations.model import Arrived, Membership, Sent
from multicast_harness._internal.analysis.observations.schedule import first_due
from multicast_harness._internal.engine.common.base import Backend
from multicast_harness._internal.engine.runner.backends import register
from multicast_harness._internal.facts import Family, QuerierSeen
from multicast_harness._internal.ingest.configs.base.line_coverage import LineCoverage
from multicast_harness._internal.ingest.configs.base.platform import Platform
from multicast_harness._internal.ingest.configs.syntax.blocks import statements
from multicast_harness._internal.ingest.outputs.base.output_format import ParseContext, define_format
from multicast_harness._internal.site.devices import Device, state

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

"""The base class for the classes that resolve a scenario's expectations against the partially built plan."""

from dataclasses import dataclass, field

from ..resolve.names import ErrorCollector, Names
from ..resolve.times import TimeResolver
from ..topology.network import PlannedNetwork
from ..types.outages import Outages
from ..workloads.traffic import Streams


@dataclass(frozen=True, slots=True, kw_only=True)
class Reader:
    """Base class for resolving one type of scenario expectation against the partially built plan.

    Validation errors are collected in ``errors``.
    """

    names: Names
    network: PlannedNetwork
    times: TimeResolver
    errors: ErrorCollector
    streams: Streams
    speed: float
    duration_s: float
    outages: Outages = field(default_factory=dict)

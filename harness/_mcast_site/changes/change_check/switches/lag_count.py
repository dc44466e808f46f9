"""Compare the aggregated Ethernet interfaces of Junos with the number that ``device-count`` creates.

Juniper documents the statement as the number of interfaces, with none by default. Whether it also limits the
numbers in their names is not verified, so a high number alone is only a doubt.
"""

from collections.abc import Iterable, Iterator

from _mcast_site.ingest.configs.switches.junos_lags import read_lag_count
from ..blame import Culprit
from ..line_diff import Unverified
from ..pairing import DevicePair
from ..rejections import Rejection


def lag_count_rejections(pairs: Iterable[DevicePair]) -> Iterator[Rejection]:
    """Yield a rejection for each switch that begins to have more LAGs than it creates."""
    for pair in pairs:
        old = read_lag_count(pair.old.device, pair.old.coverage)
        new = read_lag_count(pair.new.device, pair.new.coverage)
        if old is None or new is None or not new.line or old.is_exceeded or not new.is_exceeded:
            continue
        file = pair.new.coverage.source
        yield Rejection(
            title="Link aggregation",
            reason=f"device-count is {new.limit}, but {len(new.numbers)} LAGs are configured",
            responsible=(Culprit(file=file, line=new.line, change=""),),
            consequence=f"Junos would not create all LAGs of {file}; set device-count to {new.sufficient}",
        )


def lag_count_doubts(pair: DevicePair) -> Iterator[Unverified]:
    """Yield a doubt if the number of a LAG is newly outside the range that the switch certainly creates."""
    old = read_lag_count(pair.old.device, pair.old.coverage)
    new = read_lag_count(pair.new.device, pair.new.coverage)
    if old is None or new is None:
        return
    if old.numbers and not old.line and not new.line:
        return  # The LAGs of OLD show that the file omits the statement, or that the switch needs none.
    if old.beyond_limit and not new.is_exceeded:
        return  # OLD shows that the switch accepts such numbers.
    if doubtful := new.beyond_limit - old.beyond_limit:
        yield Unverified(
            file=pair.new.coverage.source,
            line=new.line,
            reason=f"Junos may not create ae{min(doubtful)}, because device-count is {new.limit}",
            remedy=f"set chassis aggregated-devices ethernet device-count {new.sufficient}",
            needs_input=True,
        )

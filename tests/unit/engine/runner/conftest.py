from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.model import ExpectDelivery, Origin, Plan
from support.fakes import factory, fake_lab

fake_lab.register()


@pytest.fixture
def make_plan(tmp_path: Path) -> Callable[..., Plan]:
    """Return plans of three nodes on one switch that all hear each other once a second."""
    file = tmp_path / "small.scenario.yaml"
    file.write_text("scenario: small\n\nspeed: 100\n", encoding="utf-8")

    def make(variant: str = "good", **changes: object) -> Plan:
        return replace(_plan(file, variant), **changes)  # type: ignore[arg-type]

    return make


def _plan(file: Path, variant: str) -> Plan:
    made = factory.plan(3, duration_s=10.0)
    (switch,) = made.switches
    settings = SnoopingConfig(
        querier=switch.querier_ready[Dialect.IGMP], fast_leave_ports=frozenset({"p2", "p1"})
    )
    where = Origin(file=file, line=1, text="deliver: all")
    subject = factory.subject(made, until_s=10.0)
    return replace(
        made,
        title="small",
        file=file,
        variant=variant,
        role=None,
        switches=(replace(switch, behaviour=ByProtocol({Dialect.IGMP: settings})),),
        expectations=(ExpectDelivery(where=where, subject=subject, loss_at_least=0.0, loss_at_most=0.0),),
    )

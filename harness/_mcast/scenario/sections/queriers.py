"""Scenario models for the IGMP and MLD queriers of switches, routers and nodes."""

from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Discriminator, Field, Tag

from ..fields import Address, Duration, Length, OnOff, OnOffOrSettings, QuerySource6, one_or_more_of
from ..strict import Strict
from ..values import parse_words

_IGNORED = "The kinds of query that this querier treats as forged, so that it does not yield to their sender."


class QuerierTimes(Strict):
    """The timers and faults that can be configured for both IGMP and MLD queriers."""

    query_interval: Length | None = Field(None, description="The interval between general queries.")
    max_response: Length | None = Field(
        None, description="The maximum response time. Each host responds at a random point within this time."
    )
    robustness: int | None = Field(
        None, ge=1, le=7, description="The robustness variable. A higher value tolerates more lost messages."
    )
    startup_interval: Length | None = Field(
        None, description="The interval between startup queries. Defaults to a quarter of query_interval."
    )
    startup_count: int | None = Field(
        None,
        ge=0,
        le=10,
        description="The number of startup queries, or 0 for none. Defaults to robustness.",
    )
    other_querier_interval: Length | None = Field(
        None,
        description=(
            "How long the querier stays silent after another querier's last query. Defaults to robustness "
            "x query_interval + max_response / 2."
        ),
    )
    start_delay: Duration | None = Field(
        None, description="How long the querier listens before it sends its first query."
    )
    yields: OnOff | None = Field(
        None,
        description=(
            "If off, the querier keeps sending queries even if it receives queries from a lower address."
        ),
    )
    router_alert: OnOff | None = Field(None, description="If off, the queries have no Router Alert option.")


class Querier(QuerierTimes):
    """An IGMP querier. Omitted settings are derived from the other settings or taken from the profile."""

    address: Address | None = Field(
        None,
        description="The source address of the queries. With 0.0.0.0, the querier has no address. A Linux "
        "bridge then queries from 0.0.0.0, whereas a Cisco Catalyst sends no queries.",
    )
    version: Literal[1, 2, 3] | None = Field(None, description="The IGMP version of the queries.")
    ignores_queries: (
        Annotated[
            tuple[Literal["without-router-alert", "off-subnet", "ttl"], ...],
            BeforeValidator(parse_words),
            one_or_more_of("without-router-alert", "off-subnet", "ttl"),
        ]
        | None
    ) = Field(None, description=_IGNORED)


class MldQuerier(QuerierTimes):
    """An MLD querier. Omitted settings are derived from the other settings or taken from the profile."""

    address: QuerySource6 | None = Field(
        None,
        description=(
            "The link-local source address of the queries. With ::, the querier has no address and sends "
            "no queries."
        ),
    )
    version: Literal[1, 2] | None = Field(None, description="The MLD version of the queries.")
    ignores_queries: (
        Annotated[
            tuple[Literal["without-router-alert", "ttl"], ...],
            BeforeValidator(parse_words),
            one_or_more_of("without-router-alert", "ttl"),
        ]
        | None
    ) = Field(None, description=_IGNORED)


def settings_or_switch(value: Any) -> str:
    """Return the pydantic union tag that distinguishes an on/off value from a mapping of settings."""
    return "settings" if isinstance(value, dict | Strict) else "switch"


QuerierSetting = Annotated[
    Annotated[OnOffOrSettings, Tag("switch")] | Annotated[Querier, Tag("settings")],
    Discriminator(settings_or_switch),
]
MldQuerierSetting = Annotated[
    Annotated[OnOffOrSettings, Tag("switch")] | Annotated[MldQuerier, Tag("settings")],
    Discriminator(settings_or_switch),
]

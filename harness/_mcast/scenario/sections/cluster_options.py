"""Scenario keys for the kronosnet and votequorum options of a corosync cluster."""

from collections.abc import Mapping
from typing import Annotated, ClassVar, Literal

from pydantic import BeforeValidator, Field, WithJsonSchema

from ..fields import AlsoAccepts, DeviceName, Length, OnOff
from ..strict import Strict


def _expand_name(value: object) -> object:
    return {"on": value} if isinstance(value, str) else value


def _number_links(value: object) -> object:
    return dict(enumerate(value)) if isinstance(value, list | tuple) else value


def _expand_device(value: object) -> object:
    return None if value is False or value == "off" else _expand_name(value)


def _expand_tie_breaker(value: object) -> object:
    if value is False or value == "off":
        return ()
    if value is True or value == "on":
        return ("lowest",)
    return (value,) if isinstance(value, str) else value


class ClusterLinkUse(Strict):
    """The settings of one kronosnet link."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "knet_link_priority": 'use "priority" instead',
        "mcastport": 'use "port" instead',
        "interface": 'use "on" instead',
    }

    on: str | None = Field(
        None,
        description=(
            "The interface that carries the link on every node, such as eth1. Defaults to the interface that "
            "has the address given in the corosync.conf."
        ),
    )
    priority: int = Field(1, ge=1, le=255, description="Passive mode prefers the highest knet_link_priority.")
    port: int | None = Field(None, ge=1, le=65535, description="Defaults to 5405 plus the link number.")
    ping_interval: Length | None = Field(None, description="Defaults to token / (2 x pong_count).")
    ping_timeout: Length | None = Field(None, description="Defaults to token / pong_count.")
    pong_count: int = Field(2, ge=1, le=255, description="The knet_pong_count setting.")


_LinkNumber = Annotated[int, Field(ge=0, le=7), WithJsonSchema({"type": "string", "pattern": "^[0-7]$"})]
_Link = Annotated[ClusterLinkUse, BeforeValidator(_expand_name), AlsoAccepts({"type": "string"})]


class KnetKeys(Strict):
    """The kronosnet settings of a corosync.conf."""

    links: Annotated[
        dict[_LinkNumber, _Link], BeforeValidator(_number_links), AlsoAccepts({"type": "array"})
    ] = Field({}, description="The kronosnet links by number, or a list of interfaces such as [eth0, eth1].")
    link_mode: Literal["passive", "active", "rr"] = Field(
        "passive", description="Whether kronosnet uses the best link, all links, or each link in turn."
    )
    knet_mtu: int = Field(
        0, ge=0, le=65535, description="A fixed packet size for kronosnet, or 0 for path MTU discovery."
    )
    knet_pmtud_interval: Length = Field(30.0, description="The interval between path MTU discoveries.")
    cipher: Literal["none", "aes128", "aes192", "aes256"] = Field(
        "aes256", description="The crypto_cipher setting. Defaults to aes256, or to none with a config."
    )
    hash: Literal["none", "md5", "sha1", "sha256", "sha384", "sha512"] = Field(
        "sha256", description="The crypto_hash setting. Defaults to sha256, or to none with a config."
    )


class QuorumDeviceUse(Strict):
    """A quorum device: corosync-qdevice on every cluster node, and corosync-qnetd on another node."""

    elsewhere: ClassVar[Mapping[str, str]] = {"host": 'use "on" instead'}

    on: str | None = Field(
        None,
        description="The node that runs qnetd. Defaults to the host that is given in the corosync.conf.",
    )
    algorithm: Literal["ffsplit", "lms"] = Field("ffsplit", description="The algorithm that qnetd uses.")
    tie_breaker: DeviceName = Field(
        "lowest", description="The node whose partition wins a tie: lowest, highest or the name of a node."
    )
    votes: int | None = Field(
        None, ge=1, description="Defaults to 1 for ffsplit, and to the number of nodes minus 1 for lms."
    )
    port: int = Field(5403, ge=1, le=65535, description="The TCP port of qnetd.")
    timeout: Length = Field(10.0, description="The heartbeat interval is 0.8 times this value.")
    sync_timeout: Length = Field(30.0, description="The time allowed for a vote after a membership change.")


class QuorumKeys(Strict):
    """The votequorum options of a corosync.conf."""

    wait_for_all: OnOff | None = Field(
        None, description="Whether quorum is withheld until all nodes are present. Defaults to two_node."
    )
    last_man_standing: OnOff = Field(
        False, description="Whether the expected votes fall when a quorate partition has been stable."
    )
    last_man_standing_window: Length = Field(
        10.0, description="The time for which a partition must be stable before the expected votes fall."
    )
    auto_tie_breaker: Annotated[
        tuple[DeviceName, ...],
        BeforeValidator(_expand_tie_breaker),
        AlsoAccepts({"type": ["string", "boolean"]}),
    ] = Field((), description="The half that wins an even split: off, lowest, highest or a list of nodes.")
    allow_downscale: OnOff = Field(
        False, description="Whether a clean shutdown lowers the expected votes to the node list's total."
    )
    quorum_device: Annotated[
        QuorumDeviceUse | None, BeforeValidator(_expand_device), AlsoAccepts({"type": ["string", "boolean"]})
    ] = Field(None, description="A quorum device, the name of the node that runs qnetd, or off.")

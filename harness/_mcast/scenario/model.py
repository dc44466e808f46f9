"""The top-level pydantic models for scenario files, variants and topologies.

The models hold unresolved input: names and counts are not expanded, and times may refer to timeline steps.
They are frozen and reject unknown keys, and the JSON Schema for editors is generated from them. They do no
I/O. The loader reads the files and converts pydantic's errors to file:line:column messages. The models for
the network, traffic, timeline and expectations are in separate modules.
"""

import datetime
from enum import StrEnum
from typing import Any, Literal

from pydantic import BaseModel, ConfigDict, Field

from ..verdict.acceptance import Acceptance
from .fields import Length, Name, Parameter, Texts
from .sections.assumptions import AcceptEntry, AssumptionEntry
from .sections.expectations import Expectation
from .sections.images import Image
from .sections.linux import LinuxState
from .sections.network import Network
from .sections.programs import Program
from .sections.timeline import Step
from .sections.traffic import Traffic
from .strict import Strict

Environment = Literal["fixed", "inherited"]


class VariantRole(StrEnum):
    """The purpose of a variant: to show the fault, to show a fix, or to serve as a control for comparison."""

    FAULT = "fault"
    FIX = "fix"
    CONTROL = "control"


class TopologyUse(BaseModel):
    """A topology file and its parameters: ``{use: two-switches, nodes: 8}``."""

    model_config = ConfigDict(frozen=True, extra="allow")

    use: str = Field(description="The name or file path of a topology.")


class Variant(Strict):
    """Changes to the base scenario. Mappings are merged. Steps, expectations and ``accept`` are appended."""

    about: str = Field("", description="A one-sentence description of the variant.")
    role: VariantRole | None = Field(
        None, description="The purpose of the variant: fault, fix or control. It becomes a pytest marker."
    )
    fixes: Name | None = Field(
        None,
        description=(
            "The fault variant that this variant fixes. The variant is merged onto that fault instead of the "
            "base, without the fault's own expectations and description."
        ),
    )
    speed: float | None = Field(None, ge=1, le=1000, description="Overrides the scenario's speed.")
    duration: Length | None = Field(None, description="Overrides the scenario's duration.")
    quirk: str | None = Field(None, min_length=3, description="Overrides the scenario's quirk.")
    images: dict[str, Any] | None = None
    network: dict[str, Any] | None = None
    topology: dict[str, Any] | str | None = None
    traffic: dict[str, Any] | None = None
    programs: dict[str, Any] | None = None
    timeline: tuple[Any, ...] = ()
    expect: tuple[Any, ...] = ()
    accept: tuple[Any, ...] = ()


class Scenario(Strict):
    """A scenario file, or one of its variants merged over the base scenario."""

    scenario: str = Field(min_length=3, description="The title of the scenario, on one line.")
    source: Texts = Field((), description="Where this fault was observed or described.")
    about: str = Field("", description="A description of what happens and why.")
    role: VariantRole | None = Field(None, description="The role of a scenario that has no variants.")
    symptom: Texts = Field((), description="The symptoms that a user with this fault would report.")
    speed: float = Field(
        1.0,
        ge=1,
        le=1000,
        description="The time compression factor. Every protocol timer is divided by this value.",
    )
    backend: Literal["auto", "netns", "virtual"] | None = Field(
        None,
        description=(
            "The lab that runs the scenario, unless an option selects a backend. The value auto selects "
            "the faster lab for each variant. The default is auto."
        ),
    )
    seed: int = Field(1, description="The seed for all randomness outside the kernel.")
    date: datetime.date | None = Field(
        None, description="The date on which programs start in virtual time. The default is tomorrow."
    )
    environment: Environment | None = Field(
        None,
        description=(
            "Whether programs inherit all variables of the shell, or run in a fixed environment for an exact "
            "replay. The default is inherited, except in a fault search."
        ),
    )
    duration: Length | None = Field(
        None,
        description=(
            "The length of the run. By default, the run lasts until the last step of the timeline and the "
            "end of every time window. An open-ended window lasts for ten datagrams of its stream. A fix "
            "runs at least as long as the fault variants."
        ),
    )
    quirk: str | None = Field(
        None,
        min_length=3,
        description=(
            "The reason why a real kernel and the model may disagree in this scenario, such as a section "
            "of docs/internals/kernel-quirks.md. Without a quirk, a comparison fails if they disagree."
        ),
    )
    images: dict[Name, Image] = Field(
        default_factory=dict,
        description="Root file systems for nodes and routers, keyed by name. A lab needs --allow-programs.",
    )
    topology: TopologyUse | str | None = Field(
        None, description="A network that is loaded from a topology file. The network key adds to it."
    )
    network: Network = Field(
        default_factory=Network, description="The switches, the nodes and the links between them."
    )
    traffic: dict[Name, Traffic] = Field(
        default_factory=dict, description="The streams and meshes, keyed by name."
    )
    programs: dict[Name, Program] = Field(
        default_factory=dict,
        description="Your own programs, keyed by name. They run only with the option --allow-programs.",
    )
    timeline: tuple[Step, ...] = Field(
        (), description="The changes made during the run, with one action per step."
    )
    expect: tuple[Expectation, ...] = Field(
        (), description="The expectations: which nodes must receive which traffic, and when."
    )
    # The value may be null, because that is what remains when the user deletes the last entry.
    assumptions: tuple[AssumptionEntry, ...] | None = Field(
        None, description="Input that this scenario does not represent. Every result lists these entries."
    )
    accept: tuple[AcceptEntry, ...] | None = Field(
        None, description="The assumptions that you have reviewed. They do not withhold a strict pass."
    )
    variants: dict[Name, Variant] = Field(
        default_factory=dict,
        description="The variants, keyed by name. Each lists its changes to the base scenario.",
    )
    linux_states: dict[Name, LinuxState] = Field(
        default_factory=dict,
        description='Named commands and files, which a "linux" section or step includes with "state".',
    )

    @property
    def accepted(self) -> tuple[Acceptance, ...]:
        """The entries of ``accept``."""
        return tuple(entry.as_acceptance() for entry in self.accept or ())

    @property
    def has_configure_steps(self) -> bool:
        """Whether the timeline changes the network with a ``configure`` step."""
        return any(step.configure is not None for step in self.timeline)


class Topology(Strict):
    """A network with parameters. A placeholder such as ``${nodes}`` is replaced by the parameter's value."""

    topology: str = Field(description="The title of the topology, on one line.")
    about: str = Field("", description="A description of the topology.")
    parameters: dict[Name, Parameter] = Field(
        default_factory=dict, description="The parameter names and their default values."
    )
    network: dict[str, Any] = Field(
        description="The network, written as in a scenario. ${name} is replaced by the parameter's value."
    )

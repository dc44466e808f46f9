"""Generate docs/reference/python-api.md from signatures and docstrings.

The manual is the compatibility promise, so the page has only the parameters and members that ``SECTIONS``
lists. A sentence of a docstring that mentions another parameter or attribute is left out.
"""

import inspect
import re
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from inspect import Parameter
from pathlib import PurePath
from typing import Any

import multicast_harness
from .generated import as_markdown, attribute_docstrings, code_list
from .record_reference import with_stored_names

_SITE = "platform network_tool profile fencing"
_CHANGE = (
    f"old new commands steps rollback {_SITE} flows ignore_needs multicast accept accept_loss "
    "accept_degraded strict lab boot image allow_programs write_scenario"
)
SECTIONS: dict[str, dict[str, str]] = {
    "scenarios": {
        "load_scenario": "path variant",
        "scenario_from_data": "data variant path",
        "import_configurations": f"files vlan path {_SITE}",
        "load": "path text",
        "build": "variant",
        "build_all": "path text",
        "LoadedVariant": "file name role",
        "Plan": "graph",
    },
    "running": {
        "predict": "scenario seed alternatives strict",
        "run_scenario": "scenario backend seed folder allow_programs allow_host_control retry real_switch "
        "allow_other_hosts listen_s alternatives strict",
        "explain": "source sender receiver at group stream unicast",
        "Prediction": "outcome records",
        "Outcome": "exit_code status error verdicts assumptions open_assumptions accepted counterexamples "
        "warnings fault_cause folder replay",
        "ExitCode": "PASSED FAILED INTERRUPTED INTERNAL BAD_INPUT NOTHING HOST_CANNOT UNVERIFIED",
        "Assumption": "kind code parameters file line text reason",
        "Explanation": "stream group sender receiver at_s delivered summary hops stopped_at",
    },
    "labs": {
        "open_lab": "scenario backend seed delays directory shared output_limit folder name "
        "allow_host_control environment pcap on_progress on_note salt",
        "Lab": "nodes routers seed backend folder now assumptions counterexamples resets boot_errors do "
        "start_traffic stop_traffic expect sleep wait_until tables describe",
        "Node": "name address folder start run copy_to copy_from multicast reboot",
        "Program": "name pid stdin returncode wait_for never_prints lines wait stop kill pause resume signal "
        "send_signal restart",
        "OutputLine": "text at",
        "MulticastState": "joined sent arrived",
        "MulticastFlow": "interface source group protocol port ttl size count first last",
        "NodeReset": "at_s host cause by",
    },
    "changes": {
        "check_change": f"{_CHANGE} vlan require_healthy alternatives",
        "rehearse": f"{_CHANGE} step lab_within_s",
        "find_fix": "scenario expect within_s platform alternatives",
        "verify_fix": "result backend",
        "write_fix": "change folder",
        "audit": "scenario cluster fencing max_pause_s pairs strict",
        "ChangeReport": "exit_code verdict responsible unverified as_data",
        "Rehearsal": "exit_code verdict write_steps as_data",
        "FixResult": "plan found instructions proof notes change is_verified as_data",
        "SiteChange": "",
        "WrittenFix": "old new accept_loss",
        "AuditResult": "exit_code findings trials unhealthy",
    },
    "search": {
        "search_faults": "scenario invariant faults budget seed shard backend save schedules_folder "
        "parameters directory folder allow_programs allow_host_control lab_options",
        "replay_faults": "scenario invariant schedule lab_options",
        "Faults": "kinds targets exclude max_faults max_faulty window durations",
        "Budget": "schedules seconds jobs shrink_schedules shrink_seconds",
        "Nemesis": "schedule available run",
        "SearchResult": "exit_code passed coverage failure is_minimal replayed saved as_data",
    },
    "diagnosis": {
        "diagnose_case": f"files flows within_s lab lab_within_s vlan {_SITE} ignore_needs image multicast",
        "Case": "report exit_code change as_data as_html as_scenario",
    },
    "graphs": {"to_networkx": "scenario", "from_networkx": "graph"},
    "errors": {
        "HarnessError": "exit_code",
        "ScenarioError": "problems",
        "ArgumentError": "parameter",
        "StepError": "",
        "HostError": "",
        "LabError": "",
        "ProgramStartError": "",
        "UnwritableFixError": "",
        "LabFailure": "",
        "SearchFailure": "result",
    },
    "backends": {"register": "name factory", "Backend": "", "NetnsBackend": "", "Wiring": ""},
}
"""The public parameters of each function and the public members of each class, by generated part."""
METHODS = {
    "Lab.do": "steps step",
    "Lab.start_traffic": "streams",
    "Lab.stop_traffic": "streams",
    "Lab.expect": "since entry",
    "Lab.sleep": "seconds",
    "Lab.wait_until": "probe within every",
    "Lab.tables": "switch protocol",
    "Node.start": "argv args env files private may_exit name user cwd stdin logs",
    "Node.run": "argv input env check within user cwd text",
    "Node.copy_to": "source target",
    "Node.copy_from": "source target",
    "Program.wait_for": "pattern others within",
    "Program.never_prints": "pattern within since",
    "Program.lines": "pattern since",
    "Program.wait": "within",
    "Program.stop": "within",
    "Program.signal": "number",
    "Program.send_signal": "number",
    "Program.restart": "within",
    "Nemesis.run": "workload every on_boot",
    "Rehearsal.write_steps": "folder",
    "Case.as_scenario": "shrink",
}
"""The public parameters of the methods that have any."""
MAX_SIGNATURE_WIDTH = 100


@dataclass(frozen=True, slots=True)
class _PathDefault:
    """A path that a signature shows in the same way on every system."""

    path: PurePath

    def __repr__(self) -> str:
        return f"Path({self.path.as_posix()!r})"


def public_signature(function: Callable[..., Any], public: Collection[str]) -> tuple[str, set[str]]:
    """Return a signature without annotations and internal parameters, and the names of those parameters.

    Raises ValueError if a public parameter does not exist, or if a caller cannot omit an internal one.
    """
    parameters = dict(inspect.signature(function).parameters)
    parameters.pop("self", None)
    if missing := set(public) - set(parameters):
        raise ValueError(f"{function.__qualname__} lacks the public parameters {sorted(missing)}")
    shown = []
    for name, parameter in parameters.items():
        default = parameter.default
        if name in public:
            default = _PathDefault(default) if isinstance(default, PurePath) else default
            shown.append(parameter.replace(annotation=Parameter.empty, default=default))
        elif parameter.kind is not Parameter.KEYWORD_ONLY or default is Parameter.empty:
            raise ValueError(
                f"the internal parameter {name} of {function.__qualname__} must be an optional keyword"
            )
    return str(inspect.Signature(shown)), set(parameters) - set(public)


def public_text(docstring: str | None, internal: Collection[str] = ()) -> str:
    """Convert a docstring to Markdown, without the sentences that mention an internal name."""
    spans = {f"`{name}`" for name in internal}
    paragraphs = []
    for paragraph in as_markdown(docstring).split("\n\n"):
        sentences = re.split(r"(?<=\.) (?=[A-Z`])", paragraph)
        kept = [sentence for sentence in sentences if spans.isdisjoint(re.findall("`[^`]*`", sentence))]
        if kept:
            paragraphs.append(" ".join(kept))
    return "\n\n".join(paragraphs)


def function_paragraphs(name: str, function: Callable[..., Any], public: Collection[str]) -> Iterator[str]:
    """Yield the signature and the description of a function or method."""
    signature, internal = public_signature(function, public)
    first, *others = f"{name}{signature}".split(", ")
    lines = [first]
    for parameter in others:
        lines[-1] += ","
        if len(lines[-1]) + len(parameter) > MAX_SIGNATURE_WIDTH:
            lines.append("   ")
        lines[-1] += f" {parameter}"
    yield "\n".join(("```text", *lines, "```"))
    yield public_text(function.__doc__, internal)


def class_paragraphs(owner: type, public: Collection[str]) -> Iterator[str]:
    """Yield the description of a class, its attributes and its methods. Raises if a member does not exist."""
    attributes = attribute_docstrings(owner)
    yield public_text(with_stored_names(owner.__doc__ or ""), {*attributes, "__slots__"} - set(public))
    plain, described, methods = [], [], []
    for name in public:
        if inspect.isfunction(getattr(owner, name, None)):
            methods.append(name)
            continue
        text = attributes[name] if name in attributes else getattr(owner, name).__doc__
        if text:
            summary = as_markdown(text).partition("\n\n")[0]
            described.append(f"- `{name}`: {re.sub('^Return (.)', lambda word: word[1].upper(), summary)}")
        else:
            plain.append(name)
    if described:
        yield "\n".join(described)
    if plain:
        yield f"{'Other attributes' if described else 'Attributes'}: {code_list(plain)}"
    for name in methods:
        qualified = f"{owner.__name__}.{name}"
        yield from function_paragraphs(qualified, getattr(owner, name), METHODS.get(qualified, "").split())


def entry(name: str, public: Collection[str]) -> str:
    """Return the section of an exported name."""
    value = getattr(multicast_harness, name)
    body = (
        class_paragraphs(value, public)
        if inspect.isclass(value)
        else function_paragraphs(name, value, public)
    )
    return "\n\n".join((f"### {name}", *body))


def render() -> dict[str, str]:
    """Return the generated parts of the page."""
    parts = {}
    for part, names in SECTIONS.items():
        parts[part] = "\n\n".join(entry(name, public.split()) for name, public in names.items())
    return parts

"""Remove the secrets from the cluster configurations, programs and host files that a scenario embeds."""

import json
import re
from collections.abc import Iterator
from typing import Any

import yaml

from _mcast.secrets import HIDDEN, hide_known_secrets, redact, redact_command, redact_file
lazy from _mcast.scenario.cluster_config.redaction import without_secrets

_CONFIGURATION = re.compile(r"<cluster[\s>]|<fencedevice|^[ \t]*totem[ \t:]*\{[ \t\r]*$", re.MULTILINE)
_COMMENT = re.compile(r"#([^\n]*)")


def redact_scenario(text: str) -> str | None:
    """Return the text of a scenario file without its secrets. Return None if it is not valid YAML."""
    try:
        tokens = [token for token in yaml.scan(text) if isinstance(token, yaml.ScalarToken)]
        tree = yaml.compose(text, yaml.SafeLoader)
        hidden = dict((*_program_secrets(tree), *_file_secrets(tree)))
    except yaml.YAMLError:
        return None
    return "".join(_redacted_parts(text, tokens, hidden))


def _program_secrets(scenario: yaml.Node | None) -> Iterator[tuple[int, str]]:
    """Yield the end position and the replacement of each argument, environment value and output pattern."""
    for part in (scenario, *_values(*_values(scenario, key="variants"))):
        for expectations in _values(part, key="expect"):
            if expectations.id != "sequence":
                continue
            for line in _values(*expectations.value, key="line"):
                yield line.end_mark.index, hide_known_secrets(str(line.value))
        for program in _values(*_values(part, key="programs")):
            for value in _values(*_values(program, key="env")):
                if value.id == "scalar" and not value.tag.endswith(":null"):
                    yield value.end_mark.index, HIDDEN
            for command in (*_values(program, key="run"), *_values(program, key="args")):
                words = (
                    [word for word in command.value if word.id == "scalar"]
                    if command.id == "sequence"
                    else []
                )
                redacted = redact_command(hide_known_secrets(word.value) for word in words)
                yield from zip((word.end_mark.index for word in words), redacted, strict=True)


def _file_secrets(scenario: yaml.Node | None) -> Iterator[tuple[int, str]]:
    """Yield the end position and the replacement of each file in a ``linux`` section, step or named state."""
    parts = (scenario, *_values(*_values(scenario, key="variants")))
    hosts = _values(*_values(*_values(*parts, key="network")))
    timelines = (timeline for timeline in _values(*parts, key="timeline") if timeline.id == "sequence")
    steps = [step for timeline in timelines for step in timeline.value]
    steps += [*_values(*steps, key="add"), *_values(*steps, key="with")]
    states = _values(*_values(scenario, key="linux_states"))
    for files in _values(*_values(*hosts, *steps, key="linux"), *states, key="files"):
        if files.id != "mapping":
            continue
        for path, content in files.value:
            if content.id == "scalar" and not content.tag.endswith(":null"):
                yield content.end_mark.index, redact_file(str(path.value), content.value)


def _values(*nodes: Any, key: str | None = None) -> Iterator[Any]:
    """Yield the values of YAML mappings, or only those with the given key. Merge keys are followed."""
    for node in nodes:
        if node is None or node.id != "mapping":
            continue
        for name, value in node.value:
            if name.value == "<<":
                yield from _values(*(value.value if value.id == "sequence" else (value,)), key=key)
            elif key in (None, name.value):
                yield value


def _redacted_parts(text: str, scalars: list[yaml.ScalarToken], hidden: dict[int, str]) -> Iterator[str]:
    position = 0
    for scalar in scalars:
        assert scalar.start_mark and scalar.end_mark, "the scanner records the position of every token"
        start, end = scalar.start_mark.index, scalar.end_mark.index
        yield _COMMENT.sub(_redacted_comment, text[position:start])
        value = hidden[end] if end in hidden else _redacted_configuration(scalar.value)
        yield text[start:end] if value == scalar.value else _rewritten(text[start:end], value)
        position = end
    yield _COMMENT.sub(_redacted_comment, text[position:])


def _redacted_comment(comment: re.Match[str]) -> str:
    """Redact a YAML comment that assigns a value to a secret, such as a line of a commented-out
    configuration.
    """
    is_assignment = "=" in comment[1] or ":" in comment[1]
    return f"# {HIDDEN}" if is_assignment and redact(comment[1]) != comment[1] else comment[0]


def _rewritten(source: str, value: str) -> str:
    """Return the YAML text that replaces a scalar with a new value.

    A literal block scalar remains a literal block, and is padded to its original length.
    """
    header, _, body = source.partition("\n")
    if re.fullmatch(r"\|[+-]?(?:\s.*)?", header):
        indent = next(line[: -len(line.lstrip(" "))] for line in body.split("\n") if line.strip())
        lines = [line.strip() and indent + line for line in value.rstrip("\n").split("\n")]
        if not next(filter(None, lines), " ").removeprefix(indent).startswith((" ", "\t")):
            padding = "\n" * (body.count("\n") - len(lines) + 1)
            return "\n".join((header.split()[0], *lines)) + padding
    return json.dumps(value, ensure_ascii=False) + ("\n" if source.endswith("\n") else "")


def _redacted_configuration(value: str) -> str:
    """Return a cluster configuration without its secrets. Any other text is returned unchanged."""
    if _CONFIGURATION.search(value) is None:
        return value
    return f"{without_secrets(value) or HIDDEN}\n"

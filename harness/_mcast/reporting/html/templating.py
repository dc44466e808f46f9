"""Render a template as one HTML file with inline styles and scripts and no external requests.

The templates escape every value. The Content-Security-Policy lists the hashes of the page's own style and
script, so a browser runs nothing else, whatever a name or log line contains. The policy also blocks ``style``
and ``on...`` attributes, so templates use classes. Data for scripts goes into a JSON block, which is escaped
so that the data cannot close the block.
"""

import hashlib
import re
from base64 import b64encode
from functools import cache
from pathlib import Path

from jinja2 import Environment, FileSystemLoader, StrictUndefined
from markupsafe import Markup

from _mcast.analysis.observations.phrases import format_time
from ..text.terminal import count_verdicts
from ..timeline.opening import summary_of
from ..timeline.summary import proven_cause
from .assumptions import split_by_importance

_TEMPLATES = Path(__file__).parent / "templates"
_CODE = re.compile(r"`([^`]+)`")


def render_template(
    template: str,
    *,
    title: str,
    styles: tuple[str, ...] = (),
    scripts: tuple[str, ...] = (),
    drawn_styles: tuple[str, ...] = (),
    data: object = None,
    **values: object,
) -> str:
    """Render ``template``, which extends ``base.html``, with ``values``.

    ``styles`` and ``scripts`` name files in the template folder, and ``style.css`` is always included.
    ``drawn_styles`` are the styles embedded in diagrams. Scripts can read ``data`` as JSON from the element
    with the ID ``data``.
    """
    style = _joined(("style.css", *styles))
    script = _joined(scripts)
    return (
        _environment()
        .get_template(template)
        .render(
            title=title,
            style=style,
            script=script,
            policy=_policy((style, *drawn_styles), script),
            data=data,
            **values,
        )
    )


def with_code(text: str) -> Markup:
    """Escape text, and format the parts between pairs of backticks as code."""
    parts = enumerate(_CODE.split(text))
    return Markup("").join(Markup("<code>{}</code>").format(part) if n % 2 else part for n, part in parts)


@cache
def _environment() -> Environment:
    found = Environment(
        loader=FileSystemLoader(_TEMPLATES),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    found.filters["count_verdicts"] = count_verdicts
    found.filters["moment"] = format_time
    found.filters["proven_cause"] = proven_cause
    found.filters["summary_of"] = summary_of
    found.filters["with_code"] = with_code
    found.filters["split_by_importance"] = split_by_importance
    return found


@cache
def _joined(names: tuple[str, ...]) -> Markup:
    """Concatenate the project's own style or script files, which are trusted and therefore not escaped."""
    return Markup("\n".join((_TEMPLATES / name).read_text(encoding="utf-8") for name in names))  # noqa: S704


def _policy(styles: tuple[str, ...], script: str) -> str:
    allowed = (
        "default-src 'none'",
        f"style-src {' '.join(map(_hash, styles))}",
        f"script-src {_hash(script)}",
        "base-uri 'none'",
        "form-action 'none'",
    )
    return "; ".join(allowed)


def _hash(text: str) -> str:
    return f"'sha256-{b64encode(hashlib.sha256(text.encode()).digest()).decode()}'"

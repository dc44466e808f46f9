"""Generate docs/reference/assumption-codes.md from the docstrings of the codes, and from the exemptions."""

from _mcast.assumptions import AssumptionCode, AssumptionKind
from _mcast.verdict.exemptions import EXEMPTIONS, Exemption
from .generated import as_markdown, attribute_docstrings, code_list, table

OF_ANY_KIND = (AssumptionCode.UNSPECIFIED, AssumptionCode.TRUNCATED)


def code_table(codes: list[AssumptionCode]) -> str:
    """Return the meanings of some codes, in alphabetical order."""
    meanings = attribute_docstrings(AssumptionCode)
    rows = [(f"`{code}`", as_markdown(meanings[code.name])) for code in sorted(codes)]
    return table(("Code", "Meaning"), rows)


def code_sections() -> str:
    """Return a section for each kind of assumption."""
    meanings = attribute_docstrings(AssumptionKind)
    parts = []
    for kind in AssumptionKind:
        codes = [code for code in AssumptionCode if code.kind is kind and code not in OF_ANY_KIND]
        parts += [f"### {kind}\n", as_markdown(meanings[kind.name]) + "\n", code_table(codes)]
    return "\n".join([*parts, "### Any kind\n", code_table(list(OF_ANY_KIND))])


def exemption_row(exemption: Exemption) -> tuple[str, ...]:
    """Return the cells for an exemption. The docstring of its predicate states the condition."""
    condition = as_markdown(exemption.condition.__doc__).replace("Return whether", "Only if", 1)
    return exemption.name, ", ".join(exemption.claims), condition, code_list(exemption.codes)


def render() -> dict[str, str]:
    """Return the generated parts of the page."""
    exemptions = table(("Rule", "Results", "Condition", "Codes"), map(exemption_row, EXEMPTIONS))
    return {"codes": code_sections(), "exemptions": exemptions}

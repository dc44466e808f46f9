"""Find the headers of the blocks that both versions of a switch's configuration have.

A file may repeat or respell a header. That is not a change, and removing the header would delete the block.
"""

from _mcast_site.changes.change_check.line_diff import indented_contexts
from _mcast_site.ingest.configs.base.line_coverage import LineCoverage

_Path = tuple[str, ...]


def shared_headers(version: LineCoverage, other: LineCoverage) -> set[int]:
    """Return the numbers of the lines of ``version`` that open a block which ``other`` also has."""
    paths, other_paths = _paths_by_line(version), _paths_by_line(other)
    known = set().union(*other_paths.values())
    blocks = {path[:-1] for path in known.union(*paths.values())}
    known_subjects: set[_Path] = set()
    for line in other.lines:
        known_subjects |= _declared_subjects(other_paths[line.number], other.subjects(line))

    numbers = set()
    for line in version.lines:
        headers = paths[line.number] & blocks
        if headers & known or _declared_subjects(headers, version.subjects(line)) & known_subjects:
            numbers.add(line.number)
    return numbers


def _paths_by_line(coverage: LineCoverage) -> dict[int, set[_Path]]:
    """Return the text of each line after its headers, as the parser or else the indentation nests it."""
    contexts = indented_contexts(coverage.lines)
    paths = {}
    for line in coverage.lines:
        parsed = {(*clause.context, clause.text) for clause in coverage.clauses(line)}
        indented = (*contexts.get(line.number, ()), line.text.strip())
        paths[line.number] = parsed or {indented}
    return paths


def _declared_subjects(paths: set[_Path], subjects: tuple[str, ...]) -> set[_Path]:
    """Return the ports or VLANs of a top-level line with its keyword. Abbreviations are resolved in them."""
    for path in paths:
        keyword = path[0].partition(" ")[0]
        if len(path) == 1 and keyword in {"interface", "vlan"}:
            return {(keyword, subject) for subject in subjects}
    return set()

"""Format a reception matrix as text.

A cell shows ``#`` if all datagrams were received, ``+`` if some were, ``.`` if none were, and a blank if the
pair was not evaluated. A matrix of up to sixteen rows and columns is shown in full. For a larger matrix, only
the rows and columns with unexpected results are shown, up to sixteen of each.
"""

from collections.abc import Callable

from _mcast.analysis.verdicts.model import Matrix

MAX_SIZE = 16
Paint = Callable[[str], str]


def lines(matrix: Matrix, paint_wrong: Paint) -> tuple[str, ...]:
    """Format a sender-receiver reception matrix as lines of text with headings.

    ``paint_wrong`` colours the cells that differ from the expectation.
    """
    senders, receivers = matrix.senders, matrix.receivers
    if max(len(senders), len(receivers)) > MAX_SIZE:
        senders = _chosen(senders, {sender for sender, _ in matrix.wrong})
        receivers = _chosen(receivers, {receiver for _, receiver in matrix.wrong})
    wrong = set(matrix.wrong)
    row_of = dict(zip(matrix.senders, matrix.rows, strict=True))
    column_of = {receiver: index for index, receiver in enumerate(matrix.receivers)}
    first = max(len(name) for name in (*senders, ""))
    found = [" " * first + "".join(f" {name}" for name in receivers)]
    for sender in senders:
        text = sender.rjust(first)
        for receiver in receivers:
            sign = row_of[sender][column_of[receiver]].value
            cell = paint_wrong(sign) if (sender, receiver) in wrong else sign
            text += " " * len(receiver) + cell
        found.append(text)
    found += _left_out(matrix, senders, receivers)
    return tuple(found)


def _chosen(names: tuple[str, ...], wrong: set[str]) -> tuple[str, ...]:
    return (tuple(name for name in names if name in wrong) or names)[:MAX_SIZE]


def _left_out(matrix: Matrix, senders: tuple[str, ...], receivers: tuple[str, ...]) -> list[str]:
    counts = (
        ("senders", len(matrix.senders) - len(senders)),
        ("receivers", len(matrix.receivers) - len(receivers)),
    )
    parts = [f"{count} more {word}" for word, count in counts if count]
    return [f"and {' and '.join(parts)}"] if parts else []

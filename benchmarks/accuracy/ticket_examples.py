"""Compare the effect of commands with the examples in the documentation of the Ansible network collections.

Many examples show a device's configuration before a task, the commands that the task sent, and the
configuration afterwards. Pass clones of cisco.ios, cisco.nxos and arista.eos:

    python -m benchmarks.accuracy.ticket_examples [--verbose] CLONE...

An example is "exact" if the commands turn the first configuration into the second, "flagged" if they do not
but a command is reported as uncertain, and "different" otherwise.
"""

import argparse
import re
import textwrap
from collections import Counter
from pathlib import Path

from _mcast_site.ingest.outputs.base.text import numbered_lines, parse_prompt
from _mcast_site.ingest.tickets.cisco import CiscoEditor
from _mcast_site.ingest.tickets.reading import read_ticket

PLATFORMS = {"ios": "cisco-ios", "nxos": "cisco-nxos", "eos": "arista-eos"}
SWITCHING = re.compile(r"(?:l2_|l3_|lag_|lacp_|acl_)?interfaces|vlans|lacp|acls")
STATE = r"# *{} state:? *\n((?:(?:#.*)?\n)+?)(?=- name|# *Using|\"\"\")"


def configuration(comment):
    lines = (line[1:] for line in comment.splitlines() if line.strip("#- "))
    return textwrap.dedent("\n".join(line for line in lines if parse_prompt(line.strip()) is None))


def examples(source):
    for section in re.split(r"(?im)^(?=# *Using )", source):
        states = [
            re.search(STATE.format(name), section + '"""', re.IGNORECASE) for name in ("before", "after")
        ]
        commands = re.search(r'"?commands"?:.*\n((?:# *[-"].*\n)+)', section)
        if commands and all(states):
            before, after = (configuration(state[1]) for state in states)
            # Some examples show the output of "show vlan" instead of a configuration.
            if "VLAN Name" not in before + after:
                yield before, "\n".join(line.strip("#-\"', ") for line in commands[1].splitlines()), after


def compare(platform, before, commands, after):
    editor = CiscoEditor(numbered_lines(before), platform)
    for command in read_ticket(commands, "", {"device": platform}, "device").commands:
        editor.apply(command)
    editor.finish()
    ours, theirs = (
        set(dict(side.settings())) for side in (editor, CiscoEditor(numbered_lines(after), platform))
    )
    details = [f"only ours: {text}" for text in sorted(ours - theirs)]
    details += [f"only theirs: {text}" for text in sorted(theirs - ours)]
    details += [f"uncertain: {command.text}: {reason}" for command, reason in editor.problems.items()]
    return "exact" if ours == theirs else "flagged" if editor.problems else "different", details


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("clones", nargs="+", type=Path)
    parser.add_argument("--verbose", action="store_true", help="print the commands and the differences")
    options = parser.parse_args()
    counts = Counter()
    for path in sorted(path for clone in options.clones for path in clone.glob("plugins/modules/*_*.py")):
        prefix, _, topic = path.stem.partition("_")
        if prefix not in PLATFORMS:
            continue
        for before, commands, after in examples(path.read_text(encoding="utf-8")):
            result, details = compare(PLATFORMS[prefix], before, commands, after)
            counts["switching" if SWITCHING.fullmatch(topic) else "other", prefix, result] += 1
            if options.verbose and details:
                print(f"{path.stem}: {result}", textwrap.indent(commands, "  > "), *details, sep="\n")
    for key, count in sorted(counts.items()):
        print(*key, count)


if __name__ == "__main__":
    main()

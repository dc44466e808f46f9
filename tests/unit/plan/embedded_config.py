"""Scenarios with an embedded corosync.conf."""

import textwrap


def embedded(config, indent=4):
    return textwrap.indent(f"config: |\n{textwrap.indent(config, '  ')}", " " * indent)

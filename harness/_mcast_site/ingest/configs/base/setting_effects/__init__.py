"""The table of switch statements that the device model does not store, each with its possible effect.

A statement is considered harmless only if a rule in this table says so. The first matching rule applies.
Patterns match at the start of a statement, without its ``no``, ``undo`` or ``default`` prefix, and must end
at a word boundary. A statement inside a block is matched together with the lines that open the block, so it
inherits the rule of the block unless an earlier rule is more specific. Junos statements are matched as
complete ``set`` paths, and RouterOS properties as ``/menu property=value``, followed by the
identity of their item.
"""

from . import agents, exceptions, failures, filters, hardware, links, management, routing, services

RULES = (
    exceptions.DESCRIPTIONS,
    *exceptions.EXCEPTIONS,
    *failures.FAILURE_SETTINGS,
    *filters.FILTERS,  # some filters start with the same word as a management command
    *management.MANAGEMENT,
    *routing.ROUTING,
    *links.SPANNING_TREE_SETTINGS,
    *links.LINK_SETTINGS,
    *services.SERVICES,
    *hardware.HARDWARE,
    *agents.AGENTS,
)

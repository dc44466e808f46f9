"""Generates the platform commands that apply the settings of a scenario or the changes of a fix.

``platforms/`` has one file per platform. For each change it lists the commands, how to undo and verify them,
caveats, the source, and whether the commands were verified. The settings of a switch are flattened to a list,
and the differences between two such lists become ordered steps, which are then formatted for the user. No
command is executed.
"""

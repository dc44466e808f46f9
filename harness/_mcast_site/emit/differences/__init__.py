"""Writes the commands that turn one version of a switch's configuration into another, and their undo.

Each platform family has a dialect, which compares the two versions and enters commands into a ticket editor
until they agree. The finished commands are then replayed in a new editor. They are returned only if the
result equals the intended version, both line by line and for the parser. No device is contacted.
"""

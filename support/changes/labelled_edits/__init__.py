"""Generator of labelled configuration changes for ``benchmarks/accuracy/change_gate.py``.

``edits.toml`` labels each edit, ``templates/`` spells it for each platform, and ``cases`` combines them.
"""

"""The edits and the comparison of ``agreement.harmless_edits``."""

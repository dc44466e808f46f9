"""What-if analysis: predicts a variant for every combination of some settings and tabulates the results.

The user gives paths and values as text. Together they form a ``Question``, and each combination of values is
predicted and becomes a row of the table. No file is modified.

The values are applied before validation, so any key of the file can vary. Each combination is therefore
validated and planned again, even if only the seed differs.
"""

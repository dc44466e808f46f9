"""The model of a site, which the importer, the diagnosis and the change gate share.

This package uses only the standard library, because the diagnosis also runs on cluster nodes.
"""

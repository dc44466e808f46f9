"""Random changes to the sites in ``support/layouts``."""

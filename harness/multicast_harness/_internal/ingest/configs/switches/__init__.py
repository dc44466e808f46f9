"""Configuration parsers for each family of switch platforms."""

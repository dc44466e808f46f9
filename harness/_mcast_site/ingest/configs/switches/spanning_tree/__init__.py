"""The spanning tree settings of all switch platforms."""

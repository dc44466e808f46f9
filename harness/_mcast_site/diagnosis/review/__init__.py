"""Review of a diagnosis: what the rules checked, what remains unexplained, and where to look next."""

"""Commands that import, check and fix device configurations."""

"""Find the cablings that agree with the evidence, and whether a verdict depends on the choice among them."""

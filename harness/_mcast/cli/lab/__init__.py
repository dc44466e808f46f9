"""Commands that manage and use persistent labs."""

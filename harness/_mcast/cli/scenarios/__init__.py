"""Commands that check and run scenarios."""

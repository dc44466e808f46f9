"""The switches of a draft scenario."""

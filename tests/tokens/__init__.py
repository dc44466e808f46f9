"""The property test that every token of a configuration or a ticket is accounted for."""

"""The options that several commands of the site tools share."""

"""Replace the input that a case lacks, and name the input that would settle its guesses."""

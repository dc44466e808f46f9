"""Turn a change to a site into ordered steps and their commands, for rehearsals and diagnoses."""

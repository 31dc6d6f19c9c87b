"""The rules. They read the record, and give a result or name the evidence that they need."""

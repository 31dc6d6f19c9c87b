"""The deliberate defects that planc injects as negative controls. `registry` lists them."""

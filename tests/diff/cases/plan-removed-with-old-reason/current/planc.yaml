removed:
  other.plan: the nightly run asks the same, of five nodes

hunt:
  vary:
    nodes: 3..5
    batch: 1..64
    snapshot_every: 10..1000

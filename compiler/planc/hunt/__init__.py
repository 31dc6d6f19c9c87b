"""`planc hunt`: which schedule of faults breaks a promise that plans make?

    plans -> starts     reading: what stays of a scenario (keeping, rows), what all plans promise
                        (promises), their clusters (forms), what may be done to those (arenas)
    start -> case       drawing: other amounts (tuning), faults (strikes) by tactics (dealing)
    case -> tried       as text (writing), run here (trying) or elsewhere (remote)
    failure -> find     confirming: the least that still fails (shrinking), as a file (finds)

`search` goes round; `display` and `account` tell of it. What happened (visited) adds up over many
hunts (corpus). `planc run --shrink` begins with what a run has written down (recorded, again).
"""

report: https://github.com/Kludex/uvicorn/issues/517
bug: Dead workers are not replaced.
kind: application
registry: pypi
buggy: ["uvicorn==0.29.0"]
fixed: ["uvicorn==0.30.6"]
shown_by: plan
group: original

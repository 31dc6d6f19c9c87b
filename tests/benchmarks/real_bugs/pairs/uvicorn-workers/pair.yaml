report: https://github.com/Kludex/uvicorn/issues/517
bug: Dead workers are not replaced.
kind: application
registry: pypi
buggy: ["uvicorn==0.29.0"]
fixed: ["uvicorn==0.30.6"]
current: ["uvicorn==0.58.0"]
shown_by: plan
group: original

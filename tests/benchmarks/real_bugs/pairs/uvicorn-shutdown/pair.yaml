report: https://github.com/Kludex/uvicorn/issues/852
bug: The server outlives SIGTERM.
kind: application
registry: pypi
buggy: ["uvicorn==0.14.0"]
fixed: ["uvicorn==0.16.0"]
shown_by: plan
group: original

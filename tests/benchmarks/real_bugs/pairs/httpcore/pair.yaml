report: https://github.com/encode/httpx/issues/1171
bug: Cancelled requests drain the pool.
kind: application
registry: pypi
buggy: ["httpcore==1.0.2"]
fixed: ["httpcore==1.0.5"]
common: ["httpx==0.25.2", "uvicorn==0.30.6", "starlette==0.41.3", "anyio==4.6.2.post1"]
current: ["httpcore==1.0.9", "httpx==0.29.0", "uvicorn==0.58.0", "starlette==1.11.2", "anyio==4.16.0"]
shown_by: plan
group: original

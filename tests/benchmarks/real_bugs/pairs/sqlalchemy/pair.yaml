report: https://github.com/sqlalchemy/sqlalchemy/issues/12077
bug: A caller that hangs up leaks a connection.
kind: application
registry: pypi
buggy: ["sqlalchemy[asyncio]==2.0.36"]
fixed: ["sqlalchemy[asyncio]==2.0.38"]
common: ["asyncpg==0.30.0", "uvicorn==0.30.6", "starlette==0.41.3", "anyio==4.6.2.post1"]
shown_by: plan
group: original

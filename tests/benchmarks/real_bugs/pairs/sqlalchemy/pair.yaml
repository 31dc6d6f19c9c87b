report: https://github.com/sqlalchemy/sqlalchemy/issues/12077
bug: A caller that hangs up leaks a connection.
kind: application
registry: pypi
buggy: ["sqlalchemy[asyncio]==2.0.36"]
fixed: ["sqlalchemy[asyncio]==2.0.38"]
common: ["asyncpg==0.30.0", "uvicorn==0.30.6", "starlette==0.41.3", "anyio==4.6.2.post1"]
current: ["sqlalchemy[asyncio]==2.1.10", "asyncpg==0.32.0", "uvicorn==0.58.0", "starlette==1.11.2", "anyio==4.16.0"]
shown_by: plan
group: original

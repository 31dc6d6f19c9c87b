"""Classification of the services that exit while a stack is observed."""

import re

from planc_formats.compose.stack import StackService, plan_name

_WORKER = re.compile(r"(?i)worker|consum|celery|sidekiq|queue|schedul|processor|listener")
_TOOL = re.compile(
    r"(?i)(?<![a-z])(tests?|e2e|playwright|cypress|browser|cli|shell|console|tools?|toolbox|lint"
    r"|build(er)?|assets|docs|debug|npm|composer|artisan|backup)(?![a-z])"
)


def is_tool(service: StackService) -> bool:
    """Return whether the application is probably complete without a service."""
    settings = service.settings
    command = [*settings.get("entrypoint", ()), *settings.get("command", ())]
    if _WORKER.search(" ".join([service.name, *command])):
        return False
    has_code = "build" in settings or any(e["type"] == "bind" for e in settings.get("volumes", ()))
    return bool(_TOOL.search(service.name)) or not (has_code or command[1:])


def doubts_about(service: StackService) -> list[str]:
    """Return the gap that a service leaves in the verdict by having exited."""
    name = plan_name(service.name)
    return [] if is_tool(service) else [f"a running {name} that does not exit"]

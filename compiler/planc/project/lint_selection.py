"""Selection of the lint rules to run, from the command-line options and planc.yaml."""

from planc.errors import UsageError
from planc.lint import Selection
from planc.project.project import Project
lazy from planc.lint.plugins import PluginError, load_plugin_rules


def selection_of(
    project: Project, select: tuple[str, ...] = (), ignore: tuple[str, ...] = ()
) -> Selection:
    """Combine the command line with planc.yaml. `select` replaces the configured selection."""
    settings = project.config.lint
    try:
        plugins = load_plugin_rules(settings.get("plugins", ()))
    except PluginError as error:
        raise UsageError(error.message, error.help) from error
    selected = select or tuple(settings.get("select", ()))
    return Selection(selected, (*settings.get("ignore", ()), *ignore), plugins)

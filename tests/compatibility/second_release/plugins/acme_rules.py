"""Lint plug-in that reads the model and the timeline of each scenario."""

from planc import model as m
from planc.lint import Finding, Scene, Subject, rule
from planc.lint.scene import Strike


@rule("unowned-plan", "A plan without an owner", why="Failures need an owner.", bad="", good="")
def unowned(plan: Subject):
    if not plan.plan.owner:
        yield Finding(plan.file.tree.header.span, "this plan has no owner", help="add `owner`")


@rule("short-fault", "A fault of under a second", why="It is easy to miss.", bad="", good="")
def short(plan: Subject):
    for scene in plan.scenes:
        assert isinstance(scene, Scene) and scene.judged and not scene.has_escape
        assert scene.troubles == [strike for strike in scene.strikes if not strike.mends]
        for strike in scene.troubles:
            assert isinstance(strike, Strike)
            match strike.trouble:
                case m.Trouble(name=name) if strike.length is not None and strike.length < 1:
                    yield Finding(strike.place.span, f"`{name}` lasts {strike.length} s")


@rule("declared-fault", "A declared fault", why="It needs a review.", bad="", good="")
def declared(plan: Subject):
    for declaration in plan.declarations.values():
        if isinstance(declaration, m.Fault):
            count = sum(isinstance(part, m.Trouble) for part in m.walk(declaration))
            yield Finding(declaration.span, f"`{declaration.name}` injects {count} fault")


RULES = [unowned, short, declared]

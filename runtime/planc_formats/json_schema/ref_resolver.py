"""Resolver for JSON Schema `$ref`, `$dynamicRef` and `$recursiveRef`, built on the `referencing`
library.

Nothing is fetched. A reference points into the same document, a file that the caller provides, or a
metaschema.
"""

from collections.abc import Callable, Hashable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import unquote, urlsplit

from jsonschema_specifications import REGISTRY  # type: ignore[import-untyped]
from referencing import Registry, Resource, Specification, exceptions
from referencing.jsonschema import DRAFT202012, lookup_recursive_ref, specification_with

from planc_formats.json_schema.normal_form import BadSchema

_INLINE = 'move it into `$defs`, and refer to it as "#/$defs/NAME"'


@dataclass(frozen=True, slots=True)
class Target:
    """A schema, and the resolver for the references in it."""

    schema: Any
    resolver: Any
    outermost: Any
    """The resolver of the whole document."""

    def entered(self, subschema: Any, dialect: str) -> Target:
        """Return a subschema, whose `$id` may change the base of its references."""
        specification = _specification(dialect)
        if not isinstance(subschema, Mapping) or not _has_id(subschema, specification):
            return replace(self, schema=subschema)
        resource = specification.create_resource(subschema)
        inner = self.resolver.in_subresource(resource)
        try:
            # Unlike `in_subresource`, a lookup adds the current resource to the dynamic scope.
            found = self.resolver.lookup(resource.id())
        except exceptions.Unresolvable:
            return replace(self, schema=subschema, resolver=inner)
        resolver = found.resolver if found.contents is subschema else inner
        return replace(self, schema=subschema, resolver=resolver)

    def follow(self, keyword: str, reference: str) -> Target:
        try:
            if keyword == "$recursiveRef":
                found = lookup_recursive_ref(self.resolver)
            else:
                found = self.resolver.lookup(reference)
        except exceptions.PointerToNowhere as error:
            if self.outermost is not self.resolver and reference.startswith("#"):
                # Many generators give each definition an `$id`, and still point from the top.
                return replace(self, resolver=self.outermost).follow(keyword, reference)
            raise _unresolved_pointer_error(error.resource.contents, reference) from None
        except (exceptions.Unresolvable, ValueError, TypeError, AttributeError) as error:
            cause: BaseException | None = error
            while cause is not None and not isinstance(cause, BadSchema):
                cause = cause.__cause__
            raise cause or BadSchema(
                f"the schema refers to {reference}, which is not in the same document", _INLINE
            ) from None
        return replace(self, schema=found.contents, resolver=found.resolver)

    def root(self) -> Any:
        """Return the resource that contains the schema."""
        try:
            return self.resolver.lookup("").contents
        except exceptions.Unresolvable:
            return None

    def identity(self) -> Hashable:
        """Return a key that is equal for two targets whose references resolve identically."""
        scope = list(self.resolver.dynamic_scope())
        dynamic = (uri for uri, registry in reversed(scope) if _is_dynamic(uri, registry))
        return id(self.schema), tuple(dict.fromkeys(dynamic))


def document_root(
    document: Any, uri: str, dialect: str, retrieve: Callable[[str], Any] | None
) -> Target:
    """Index a document. `retrieve` returns another document by its URI, or raises BadSchema."""

    def resource(contents: Any) -> Resource[Any]:
        own = contents.get("$schema") if isinstance(contents, Mapping) else None
        return _specification(str(own or dialect)).create_resource(contents)

    def retrieved(other: str) -> Resource[Any]:
        if retrieve is None:
            raise exceptions.NoSuchResource(ref=other)  # type: ignore[call-arg]
        return resource(retrieve(other))

    registry: Registry[Any] = Registry(retrieve=retrieved).combine(REGISTRY)  # type: ignore[call-arg]
    root = resource(document)
    try:
        registry = registry.with_resource(uri, root).crawl()
    except AttributeError, TypeError, ValueError:
        # The reader names the malformed keyword if the schema uses it. Pointers still work.
        root = Specification.OPAQUE.create_resource(document)
        registry = registry.with_resource(uri, root).crawl()
    resolver = registry.resolver(uri).in_subresource(root)
    return Target(document, resolver, resolver)


def _specification(dialect: str) -> Specification[Any]:
    found: Specification[Any] = specification_with(dialect, default=_WITH_COMPONENTS)
    return _WITH_COMPONENTS if found is DRAFT202012 else found


def _subresources(schema: Any) -> Iterator[Any]:
    yield from (each for each in DRAFT202012.subresources_of(schema) if isinstance(each, Mapping))
    if isinstance(schema, Mapping) and isinstance(schema.get("components"), Mapping):
        yield from schema["components"].get("schemas", {}).values()


def _in_subresource(segments: Any, resolver: Any, subresource: Resource[Any]) -> Any:
    if list(segments[:2]) == ["components", "schemas"] and len(segments) > 2:
        segments = ["$defs", *segments[2:]]
    return DRAFT202012.maybe_in_subresource(segments, resolver, subresource)


_WITH_COMPONENTS: Specification[Any] = Specification(  # type: ignore[call-arg]
    name="draft2020-12 with OpenAPI's components",
    id_of=DRAFT202012.id_of,
    subresources_of=_subresources,
    anchors_in=lambda own, schema: DRAFT202012._anchors_in(own, schema),
    maybe_in_subresource=_in_subresource,
)


def _has_id(schema: Mapping[str, Any], specification: Specification[Any]) -> bool:
    named = schema.get("$id", schema.get("id"))
    return isinstance(named, str) and specification.id_of(schema) is not None


def _is_dynamic(uri: str, registry: Registry[Any]) -> bool:
    text = repr(registry[uri].contents) if uri in registry else ""
    return "$dynamicAnchor" in text or "$recursiveAnchor" in text


def _unresolved_pointer_error(document: Any, reference: str) -> BadSchema:
    found, name = document, ""
    children: dict[str, Any] = {}
    for step in unquote(urlsplit(reference).fragment).split("/")[1:]:
        name = step.replace("~1", "/").replace("~0", "~")
        items = found.items() if isinstance(found, Mapping) else ()
        children = {str(k): v for k, v in (enumerate(found) if isinstance(found, list) else items)}
        if name not in children:
            break
        found = children[name]
    return BadSchema(
        f"the schema's document has nothing at {reference}",
        f"`{name}` was not found; the available names are: {', '.join(children) or 'none'}",
    )

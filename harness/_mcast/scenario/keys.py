"""Look up the valid keys at a location in a scenario, using the pydantic models.

The functions serve code that refers to a scenario's values from outside the scenario file. A location is a
path of the file's keys, without the union tags that pydantic inserts into its error locations.
"""

from collections.abc import Iterator, Sequence
from types import UnionType
from typing import Annotated, Any, Union, get_args, get_origin

from pydantic import BaseModel, Tag

from .model import Scenario


def known_keys(loc: Sequence[str | int]) -> tuple[str, ...]:
    """Return the valid keys at a location in a scenario file.

    The result is empty if the keys at that location are user-defined names, or if the location holds a scalar
    value.
    """
    found = (
        field.alias or name
        for annotation in annotations_at(Scenario, tuple(loc))
        if isinstance(annotation, type) and issubclass(annotation, BaseModel)
        for name, field in annotation.model_fields.items()
        if not field.exclude
    )
    return tuple(dict.fromkeys(found))


def has_user_defined_keys(loc: Sequence[str | int]) -> bool:
    """Return whether the keys at a location are user-defined, such as device, stream or VLAN names."""
    return any(get_origin(annotation) is dict for annotation in annotations_at(Scenario, tuple(loc)))


def annotations_at(annotation: Any, loc: tuple[str | int, ...], *, has_tags: bool = False) -> Iterator[Any]:
    """Yield the types at ``loc``, following every member of a union.

    With ``has_tags``, the location selects the member of each tagged union, as in the errors of pydantic.
    """
    origin = get_origin(annotation)
    if origin is Annotated:
        arm, *marks = get_args(annotation)
        tags = [mark.tag for mark in marks if has_tags and isinstance(mark, Tag)]
        if not tags or loc[:1] == (tags[0],):
            yield from annotations_at(arm, loc[1:] if tags else loc, has_tags=has_tags)
    elif origin in {Union, UnionType}:
        for arm in get_args(annotation):
            yield from annotations_at(arm, loc, has_tags=has_tags)
    elif not loc:
        yield annotation
    elif origin in {dict, tuple}:
        yield from annotations_at(
            get_args(annotation)[1 if origin is dict else 0], loc[1:], has_tags=has_tags
        )
    elif isinstance(annotation, type) and issubclass(annotation, BaseModel):
        for name, field in annotation.model_fields.items():
            if loc[0] == (field.alias or name):
                yield from annotations_at(field.annotation, loc[1:], has_tags=has_tags)

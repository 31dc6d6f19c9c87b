"""Lookup of the module that analyses a client operation's request for its protocol, such as HTTP or
SQL.

Each module has the name of its row in `planc_vocabulary.protocols` and implements
`base.ProtocolModule`. Modules are found by that name, so a new one needs no registration.
"""

from importlib import import_module
from typing import cast

from planc.analysis.protocols.base import ProtocolModule
from planc_vocabulary.protocols import REQUEST_FORMS


def module_for(form: str, protocol: str = "") -> ProtocolModule:
    """Return the module of the protocol that defines a request form, or that redefines it."""
    name = protocol if (protocol, form) == ("websocket", "http") else REQUEST_FORMS[form]
    return cast("ProtocolModule", import_module(f"{__name__}.{name}"))

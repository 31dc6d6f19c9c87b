"""Public runtime API that generated pytest modules call to declare clusters, workloads, faults and
expectations.

These names are the contract between the compiler and the runtime
(docs/internals/generated-code.md). The functions only build values, which a scenario then executes.
pytest imports this module for every generated module, so it loads neither the engine nor any
third-party library.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, overload

from planc_runtime.plan.declarations.compose_reference import compose as compose
from planc_runtime.plan.declarations.declaration_builders import binary as binary
from planc_runtime.plan.declarations.declaration_builders import client as client
from planc_runtime.plan.declarations.declaration_builders import cluster as cluster
from planc_runtime.plan.declarations.declaration_builders import forward_to as forward_to
from planc_runtime.plan.declarations.declaration_builders import generated as generated
from planc_runtime.plan.declarations.declaration_builders import hook as hook
from planc_runtime.plan.declarations.declaration_builders import interleaving as interleaving
from planc_runtime.plan.declarations.declaration_builders import keys as keys
from planc_runtime.plan.declarations.declaration_builders import links as links
from planc_runtime.plan.declarations.declaration_builders import machine as machine
from planc_runtime.plan.declarations.declaration_builders import metrics as metrics
from planc_runtime.plan.declarations.declaration_builders import mock as mock
from planc_runtime.plan.declarations.declaration_builders import module as module
from planc_runtime.plan.declarations.declaration_builders import nodes as nodes
from planc_runtime.plan.declarations.declaration_builders import operation as operation
from planc_runtime.plan.declarations.declaration_builders import plan as plan
from planc_runtime.plan.declarations.declaration_builders import plant as plant
from planc_runtime.plan.declarations.declaration_builders import ramp as ramp
from planc_runtime.plan.declarations.declaration_builders import ready as ready
from planc_runtime.plan.declarations.declaration_builders import reply as reply
from planc_runtime.plan.declarations.declaration_builders import route as route
from planc_runtime.plan.declarations.declaration_builders import schedule as schedule
from planc_runtime.plan.declarations.declaration_builders import service as service
from planc_runtime.plan.declarations.declaration_builders import sized as sized
from planc_runtime.plan.declarations.declaration_builders import status as status
from planc_runtime.plan.declarations.declaration_builders import steps as steps
from planc_runtime.plan.declarations.declaration_builders import stop as _how_to_stop
from planc_runtime.plan.declarations.declaration_builders import subscribers as subscribers
from planc_runtime.plan.declarations.declaration_builders import suite as suite
from planc_runtime.plan.declarations.declaration_builders import tls as tls
from planc_runtime.plan.declarations.declaration_builders import token as token
from planc_runtime.plan.declarations.declaration_builders import transition as transition
from planc_runtime.plan.declarations.declaration_builders import turn as turn
from planc_runtime.plan.declarations.declaration_builders import unique as unique
from planc_runtime.plan.declarations.declaration_builders import workload as workload
from planc_runtime.plan.declarations.dialogues import dialogue_step as dialogue_step
from planc_runtime.plan.declarations.entities import Cluster as Cluster
from planc_runtime.plan.declarations.entities import Plan as Plan
from planc_runtime.plan.declarations.entities import Stop
from planc_runtime.plan.declarations.entities import depends_on as depends_on
from planc_runtime.plan.declarations.flows import flow as flow
from planc_runtime.plan.declarations.flows import flow_call as flow_call
from planc_runtime.plan.declarations.flows import flow_during as flow_during
from planc_runtime.plan.declarations.flows import flow_expect as flow_expect
from planc_runtime.plan.declarations.flows import flow_for as flow_for
from planc_runtime.plan.declarations.flows import flow_let as flow_let
from planc_runtime.plan.declarations.flows import flow_pick as flow_pick
from planc_runtime.plan.declarations.flows import flow_repeat as flow_repeat
from planc_runtime.plan.declarations.flows import flow_repeat_until as flow_repeat_until
from planc_runtime.plan.declarations.flows import flow_wait as flow_wait
from planc_runtime.plan.declarations.flows import flow_when as flow_when
from planc_runtime.plan.declarations.flows import flow_within as flow_within
from planc_runtime.plan.declarations.lifecycle_settings import args as args
from planc_runtime.plan.declarations.lifecycle_settings import job as job
from planc_runtime.plan.declarations.lifecycle_settings import restart_policy as restart_policy
from planc_runtime.plan.declarations.requests import command as command
from planc_runtime.plan.declarations.requests import http as http
from planc_runtime.plan.declarations.requests import line as line
from planc_runtime.plan.declarations.requests import log_line as log_line
from planc_runtime.plan.declarations.requests import python as python
from planc_runtime.plan.declarations.requests import query as query
from planc_runtime.plan.declarations.requests import redis as redis
from planc_runtime.plan.declarations.requests import request as request
from planc_runtime.plan.declarations.requests import tcp_open as tcp_open
from planc_runtime.plan.declarations.requests import transaction as transaction
from planc_runtime.plan.expressions.call_conditions import answers as answers
from planc_runtime.plan.expressions.call_conditions import fails as fails
from planc_runtime.plan.expressions.call_conditions import polls as polls
from planc_runtime.plan.expressions.call_conditions import succeeds as succeeds
from planc_runtime.plan.expressions.call_conditions import times_out as times_out
from planc_runtime.plan.expressions.compound_expr import between as between
from planc_runtime.plan.expressions.compound_expr import both as both
from planc_runtime.plan.expressions.compound_expr import chain as chain
from planc_runtime.plan.expressions.compound_expr import chained as chained
from planc_runtime.plan.expressions.compound_expr import contains as contains
from planc_runtime.plan.expressions.compound_expr import either as either
from planc_runtime.plan.expressions.compound_expr import ends_with as ends_with
from planc_runtime.plan.expressions.compound_expr import if_else as if_else
from planc_runtime.plan.expressions.compound_expr import infix as infix
from planc_runtime.plan.expressions.compound_expr import is_in as is_in
from planc_runtime.plan.expressions.compound_expr import items as items
from planc_runtime.plan.expressions.compound_expr import matches as matches
from planc_runtime.plan.expressions.compound_expr import negate as negate
from planc_runtime.plan.expressions.compound_expr import not_in as not_in
from planc_runtime.plan.expressions.compound_expr import or_else as or_else
from planc_runtime.plan.expressions.compound_expr import or_none as or_none
from planc_runtime.plan.expressions.compound_expr import power as power
from planc_runtime.plan.expressions.compound_expr import record as record
from planc_runtime.plan.expressions.compound_expr import spread as spread
from planc_runtime.plan.expressions.compound_expr import starts_with as starts_with
from planc_runtime.plan.expressions.compound_expr import text as text
from planc_runtime.plan.expressions.compound_expr import value_if as value_if
from planc_runtime.plan.expressions.compound_expr import with_keywords as with_keywords
from planc_runtime.plan.expressions.comprehensions import comprehension as comprehension
from planc_runtime.plan.expressions.comprehensions import item as item
from planc_runtime.plan.expressions.comprehensions import loop as loop
from planc_runtime.plan.expressions.comprehensions import of_items as of_items
from planc_runtime.plan.expressions.comprehensions import unpacked as unpacked
from planc_runtime.plan.expressions.expr import Expr as Expr
from planc_runtime.plan.expressions.expr import element as element
from planc_runtime.plan.expressions.expr import let as let
from planc_runtime.plan.expressions.expr import var as var
from planc_runtime.plan.expressions.node_targets import all_of as all_of
from planc_runtime.plan.expressions.node_targets import any_of as any_of
from planc_runtime.plan.expressions.node_targets import changed as changed
from planc_runtime.plan.expressions.node_targets import clients as clients
from planc_runtime.plan.expressions.node_targets import each as each
from planc_runtime.plan.expressions.node_targets import followers as followers
from planc_runtime.plan.expressions.node_targets import group as group
from planc_runtime.plan.expressions.node_targets import joined as joined
from planc_runtime.plan.expressions.node_targets import leader as leader
from planc_runtime.plan.expressions.node_targets import leaders as leaders
from planc_runtime.plan.expressions.node_targets import leaving_out as leaving_out
from planc_runtime.plan.expressions.node_targets import majority as majority
from planc_runtime.plan.expressions.node_targets import minority as minority
from planc_runtime.plan.expressions.node_targets import node as node
from planc_runtime.plan.expressions.node_targets import node_named as node_named
from planc_runtime.plan.expressions.node_targets import nodes_of as nodes_of
from planc_runtime.plan.expressions.node_targets import others as others
from planc_runtime.plan.expressions.node_targets import running as running
from planc_runtime.plan.expressions.node_targets import spares as spares
from planc_runtime.plan.expressions.node_targets import zone as zone
from planc_runtime.plan.expressions.project_root import project as project
from planc_runtime.plan.expressions.url_encoding import url_encode as url_encode
from planc_runtime.plan.expressions.written_cells import cell as cell
from planc_runtime.plan.functions.builtin_functions import aimed_writes as aimed_writes
from planc_runtime.plan.functions.builtin_functions import all_ as all_
from planc_runtime.plan.functions.builtin_functions import amount as amount
from planc_runtime.plan.functions.builtin_functions import any_ as any_
from planc_runtime.plan.functions.builtin_functions import base64 as base64
from planc_runtime.plan.functions.builtin_functions import captures as captures
from planc_runtime.plan.functions.builtin_functions import children as children
from planc_runtime.plan.functions.builtin_functions import connections as connections
from planc_runtime.plan.functions.builtin_functions import cookie as cookie
from planc_runtime.plan.functions.builtin_functions import count as count
from planc_runtime.plan.functions.builtin_functions import cpu as cpu
from planc_runtime.plan.functions.builtin_functions import crlf as crlf
from planc_runtime.plan.functions.builtin_functions import decode as decode
from planc_runtime.plan.functions.builtin_functions import distinct as distinct
from planc_runtime.plan.functions.builtin_functions import endpoint as endpoint
from planc_runtime.plan.functions.builtin_functions import errors_in_stop as errors_in_stop
from planc_runtime.plan.functions.builtin_functions import failed as failed
from planc_runtime.plan.functions.builtin_functions import failed_over as failed_over
from planc_runtime.plan.functions.builtin_functions import file as file
from planc_runtime.plan.functions.builtin_functions import file_size as file_size
from planc_runtime.plan.functions.builtin_functions import files as files
from planc_runtime.plan.functions.builtin_functions import first as first
from planc_runtime.plan.functions.builtin_functions import float_ as float_
from planc_runtime.plan.functions.builtin_functions import form_field as form_field
from planc_runtime.plan.functions.builtin_functions import hidden_fields as hidden_fields
from planc_runtime.plan.functions.builtin_functions import int_ as int_
from planc_runtime.plan.functions.builtin_functions import is_ready as is_ready
from planc_runtime.plan.functions.builtin_functions import items_with as items_with
from planc_runtime.plan.functions.builtin_functions import json_ as json_
from planc_runtime.plan.functions.builtin_functions import last as last
from planc_runtime.plan.functions.builtin_functions import leader_changes as leader_changes
from planc_runtime.plan.functions.builtin_functions import len_ as len_
from planc_runtime.plan.functions.builtin_functions import log_of as log_of
from planc_runtime.plan.functions.builtin_functions import lower as lower
from planc_runtime.plan.functions.builtin_functions import majority_serves as majority_serves
from planc_runtime.plan.functions.builtin_functions import max_ as max_
from planc_runtime.plan.functions.builtin_functions import memory as memory
from planc_runtime.plan.functions.builtin_functions import metric as metric
from planc_runtime.plan.functions.builtin_functions import min_ as min_
from planc_runtime.plan.functions.builtin_functions import node_field as node_field
from planc_runtime.plan.functions.builtin_functions import open_files as open_files
from planc_runtime.plan.functions.builtin_functions import owners as owners
from planc_runtime.plan.functions.builtin_functions import page_values as page_values
from planc_runtime.plan.functions.builtin_functions import peers as peers
from planc_runtime.plan.functions.builtin_functions import role as role
from planc_runtime.plan.functions.builtin_functions import same as same
from planc_runtime.plan.functions.builtin_functions import sorted_ as sorted_
from planc_runtime.plan.functions.builtin_functions import status_of as status_of
from planc_runtime.plan.functions.builtin_functions import str_ as str_
from planc_runtime.plan.functions.builtin_functions import sum_ as sum_
from planc_runtime.plan.functions.builtin_functions import text_of as text_of
from planc_runtime.plan.functions.builtin_functions import today as today
from planc_runtime.plan.functions.builtin_functions import unbase64 as unbase64
from planc_runtime.plan.functions.builtin_functions import unescape as unescape
from planc_runtime.plan.functions.builtin_functions import unique_key as unique_key
from planc_runtime.plan.functions.builtin_functions import unique_number as unique_number
from planc_runtime.plan.functions.builtin_functions import upper as upper
from planc_runtime.plan.functions.builtin_functions import url as url
from planc_runtime.plan.functions.builtin_functions import without as without
from planc_runtime.plan.functions.builtin_functions import write_acknowledged as write_acknowledged
from planc_runtime.plan.functions.builtin_functions import write_held as write_held
from planc_runtime.plan.functions.builtin_functions import writes_answered as writes_answered
from planc_runtime.plan.functions.builtin_functions import writes_held as writes_held
from planc_runtime.plan.functions.builtin_functions import writes_sent as writes_sent
from planc_runtime.plan.modules.library_loader import library as library
from planc_runtime.plan.scenario import Runner, ScenarioDeclaration
from planc_runtime.plan.scenario import Scenario as Scenario
from planc_runtime.plan.scenario import Timeline as Timeline
from planc_runtime.plan.scenario import allow as allow
from planc_runtime.plan.scenario import cases as cases
from planc_runtime.plan.scenario import for_values as for_values
from planc_runtime.plan.scenario import marked_row as marked_row
from planc_runtime.plan.scenario import scenario as scenario
from planc_runtime.plan.statements.actions import Action as Action
from planc_runtime.plan.statements.actions import do_abort_when as do_abort_when
from planc_runtime.plan.statements.actions import do_always as do_always
from planc_runtime.plan.statements.actions import do_at as do_at
from planc_runtime.plan.statements.actions import do_call as do_call
from planc_runtime.plan.statements.actions import do_eventually as do_eventually
from planc_runtime.plan.statements.actions import do_exec as do_exec
from planc_runtime.plan.statements.actions import do_expect as do_expect
from planc_runtime.plan.statements.actions import do_http as do_http
from planc_runtime.plan.statements.actions import do_mark as do_mark
from planc_runtime.plan.statements.actions import do_never as do_never
from planc_runtime.plan.statements.actions import do_python as do_python
from planc_runtime.plan.statements.actions import do_stays as do_stays
from planc_runtime.plan.statements.actions import do_wait as do_wait
from planc_runtime.plan.statements.actions import do_wait_until as do_wait_until
from planc_runtime.plan.statements.actions import fault as fault
from planc_runtime.plan.statements.actions import for_each as for_each
from planc_runtime.plan.statements.actions import heal as heal
from planc_runtime.plan.statements.actions import pick as pick
from planc_runtime.plan.statements.actions import repeat as repeat
from planc_runtime.plan.statements.actions import repeat_every as repeat_every
from planc_runtime.plan.statements.actions import repeat_until as repeat_until
from planc_runtime.plan.statements.actions import sequence as sequence
from planc_runtime.plan.statements.actions import together as together
from planc_runtime.plan.statements.actions import weight as weight
from planc_runtime.plan.statements.actions import when as when
from planc_runtime.plan.statements.actions import within as within
from planc_runtime.plan.statements.cross_service import agrees as agrees
from planc_runtime.plan.statements.cross_service import appears as appears
from planc_runtime.plan.statements.cross_service import operations_of as operations_of
from planc_runtime.plan.statements.expectations import after_heal as after_heal
from planc_runtime.plan.statements.expectations import before_faults as before_faults
from planc_runtime.plan.statements.expectations import between_marks as between_marks
from planc_runtime.plan.statements.expectations import during_faults as during_faults
from planc_runtime.plan.statements.expectations import edge as edge
from planc_runtime.plan.statements.expectations import (
    every_illegal_transition_is_refused as every_illegal_transition_is_refused,
)
from planc_runtime.plan.statements.expectations import history as history
from planc_runtime.plan.statements.expectations import levels_off as levels_off
from planc_runtime.plan.statements.expectations import matches_schema as matches_schema
from planc_runtime.plan.statements.expectations import measure as measure
from planc_runtime.plan.statements.expectations import memory_growth as memory_growth
from planc_runtime.plan.statements.expectations import near as near
from planc_runtime.plan.statements.expectations import (
    no_acknowledged_write_is_lost as no_acknowledged_write_is_lost,
)
from planc_runtime.plan.statements.expectations import no_log_line_matches as no_log_line_matches
from planc_runtime.plan.statements.expectations import (
    not_slower_than_baseline as not_slower_than_baseline,
)
from planc_runtime.plan.statements.expectations import of_metric as of_metric
from planc_runtime.plan.statements.expectations import on_nodes as on_nodes
from planc_runtime.plan.statements.expectations import open_files_growth as open_files_growth
from planc_runtime.plan.statements.expectations import open_files_of as open_files_of
from planc_runtime.plan.statements.expectations import operation_measure, statistic_measure
from planc_runtime.plan.statements.expectations import outside_faults as outside_faults
from planc_runtime.plan.statements.expectations import period as period
from planc_runtime.plan.statements.expectations import reached as reached
from planc_runtime.plan.statements.expectations import recovery as recovery
from planc_runtime.plan.statements.expectations import requests_of as requests_of
from planc_runtime.plan.statements.expectations import share_of_requests as share_of_requests
from planc_runtime.plan.statements.expectations import (
    some_acknowledged_write_is_lost as some_acknowledged_write_is_lost,
)
from planc_runtime.plan.statements.expectations import watched as watched
from planc_runtime.plan.statements.fault_builders import at_step as at_step
from planc_runtime.plan.statements.fault_builders import bridge as bridge
from planc_runtime.plan.statements.fault_builders import corrupt as corrupt
from planc_runtime.plan.statements.fault_builders import corrupt_messages as corrupt_messages
from planc_runtime.plan.statements.fault_builders import crash as crash
from planc_runtime.plan.statements.fault_builders import cut as cut
from planc_runtime.plan.statements.fault_builders import drift as drift
from planc_runtime.plan.statements.fault_builders import drop as drop
from planc_runtime.plan.statements.fault_builders import duplicate as duplicate
from planc_runtime.plan.statements.fault_builders import equivocate as equivocate
from planc_runtime.plan.statements.fault_builders import exhaust_files as exhaust_files
from planc_runtime.plan.statements.fault_builders import fail_fsync as fail_fsync
from planc_runtime.plan.statements.fault_builders import fail_names as fail_names
from planc_runtime.plan.statements.fault_builders import fill_disk as fill_disk
from planc_runtime.plan.statements.fault_builders import flap as flap
from planc_runtime.plan.statements.fault_builders import flip_bits as flip_bits
from planc_runtime.plan.statements.fault_builders import for_good as for_good
from planc_runtime.plan.statements.fault_builders import in_turns as in_turns
from planc_runtime.plan.statements.fault_builders import inject as inject
from planc_runtime.plan.statements.fault_builders import isolate as isolate
from planc_runtime.plan.statements.fault_builders import jump as jump
from planc_runtime.plan.statements.fault_builders import lie as lie
from planc_runtime.plan.statements.fault_builders import limit as limit
from planc_runtime.plan.statements.fault_builders import limit_memory as limit_memory
from planc_runtime.plan.statements.fault_builders import links_between as links_between
from planc_runtime.plan.statements.fault_builders import links_of as links_of
from planc_runtime.plan.statements.fault_builders import links_to as links_to
from planc_runtime.plan.statements.fault_builders import lose_unsynced as lose_unsynced
from planc_runtime.plan.statements.fault_builders import on_port as on_port
from planc_runtime.plan.statements.fault_builders import partition as partition
from planc_runtime.plan.statements.fault_builders import partition_one_way as partition_one_way
from planc_runtime.plan.statements.fault_builders import pause as pause
from planc_runtime.plan.statements.fault_builders import refuse as refuse
from planc_runtime.plan.statements.fault_builders import reorder as reorder
from planc_runtime.plan.statements.fault_builders import replay as replay
from planc_runtime.plan.statements.fault_builders import restart as restart
from planc_runtime.plan.statements.fault_builders import resume as resume
from planc_runtime.plan.statements.fault_builders import silence as silence
from planc_runtime.plan.statements.fault_builders import skew as skew
from planc_runtime.plan.statements.fault_builders import slow as slow
from planc_runtime.plan.statements.fault_builders import slow_disk as slow_disk
from planc_runtime.plan.statements.fault_builders import start as start
from planc_runtime.plan.statements.fault_builders import stop_nodes as _stop_nodes
from planc_runtime.plan.statements.fault_builders import throttle_cpu as throttle_cpu
from planc_runtime.plan.statements.upgrades import roll_back as roll_back
from planc_runtime.plan.statements.upgrades import rollout as rollout
from planc_runtime.plan.statements.upgrades import upgrade as upgrade
from planc_runtime.plan.statements.upgrades import version as version
from planc_runtime.plan.statements.variables import argument as argument
from planc_runtime.plan.statements.variables import block as block
from planc_runtime.plan.statements.variables import case_value as case_value
from planc_runtime.plan.statements.variables import choice as choice
from planc_runtime.plan.statements.variables import do_let as do_let
from planc_runtime.plan.statements.variables import do_set as do_set
from planc_runtime.plan.statements.variables import invoke as invoke
from planc_runtime.plan.statements.variables import once as once
from planc_runtime.plan.statements.variables import variable as variable
lazy from planc_runtime.engine.run import run_alone
lazy from planc_runtime.plan.declarations.container_builders import container as container
lazy from planc_runtime.plan.declarations.container_builders import image_build as image_build
lazy from planc_runtime.plan.declarations.container_builders import mount as mount
lazy from planc_runtime.plan.declarations.container_builders import ulimit as ulimit
lazy from planc_runtime.plan.declarations.target_builders import pods as pods
lazy from planc_runtime.plan.declarations.target_builders import release as release
lazy from planc_runtime.plan.expressions.command_arguments import each_argument as each_argument
lazy from planc_runtime.plan.expressions.comprehension_syntax import collect as collect
lazy from planc_runtime.plan.expressions.comprehension_syntax import (
    collect_fields as collect_fields,
)
lazy from planc_runtime.plan.expressions.comprehension_syntax import items_of as items_of
lazy from planc_runtime.plan.expressions.comprehension_syntax import parts as parts
lazy from planc_runtime.plan.expressions.comprehension_syntax import where as where
lazy from planc_runtime.plan.expressions.environment_variables import env as env
lazy from planc_runtime.plan.expressions.form_encoding import form_body as form_body
lazy from planc_runtime.plan.expressions.form_encoding import multipart_body as multipart_body
lazy from planc_runtime.plan.expressions.path_addresses import address as address
lazy from planc_runtime.plan.expressions.quantity_and_sql_helpers import (
    exact_number as exact_number,
)
lazy from planc_runtime.plan.expressions.quantity_and_sql_helpers import param as param
lazy from planc_runtime.plan.expressions.quantity_and_sql_helpers import quantity as quantity
lazy from planc_runtime.plan.expressions.quantity_and_sql_helpers import sql as sql
lazy from planc_runtime.plan.expressions.quantity_and_sql_helpers import written as written
lazy from planc_runtime.plan.functions.python_builtins import abs_ as abs_
lazy from planc_runtime.plan.functions.python_builtins import as_list as as_list
lazy from planc_runtime.plan.functions.python_builtins import bool_ as bool_
lazy from planc_runtime.plan.functions.python_builtins import dict_ as dict_
lazy from planc_runtime.plan.functions.python_builtins import enumerate_ as enumerate_
lazy from planc_runtime.plan.functions.python_builtins import formatted as formatted
lazy from planc_runtime.plan.functions.python_builtins import list_ as list_
lazy from planc_runtime.plan.functions.python_builtins import merged as merged
lazy from planc_runtime.plan.functions.python_builtins import method as method
lazy from planc_runtime.plan.functions.python_builtins import range_ as range_
lazy from planc_runtime.plan.functions.python_builtins import replaced as replaced
lazy from planc_runtime.plan.functions.python_builtins import reversed_ as reversed_
lazy from planc_runtime.plan.functions.python_builtins import round_ as round_
lazy from planc_runtime.plan.functions.python_builtins import set_ as set_
lazy from planc_runtime.plan.functions.python_builtins import set_of as set_of
lazy from planc_runtime.plan.functions.python_builtins import slice_ as slice_
lazy from planc_runtime.plan.functions.python_builtins import zip_ as zip_
lazy from planc_runtime.plan.statements.loop_syntax import do_for as do_for
lazy from planc_runtime.plan.statements.loop_syntax import rounds_of as rounds_of
lazy from planc_runtime.plan.statements.overlaps import allowed_harm as allowed_harm
lazy from planc_runtime.plan.statements.overlaps import declared_job as declared_job
lazy from planc_runtime.plan.statements.overlaps import explored as explored
lazy from planc_runtime.plan.statements.overlaps import explored_expect as explored_expect
lazy from planc_runtime.plan.statements.overlaps import known_harm as known_harm
lazy from planc_runtime.plan.statements.overlaps import no_advisory as no_advisory


def _run(declaration: ScenarioDeclaration, parameters: Mapping[str, Any]) -> None:
    run_alone(declaration, parameters)


Runner.run = staticmethod(_run)


@overload
def stop(how: str = ..., kill_after: Any = ...) -> Stop: ...
@overload
def stop(how: Expr, *, seconds: Any = ..., every: Any = ...) -> Action: ...
def stop(
    how: str | Expr = "SIGTERM", kill_after: Any = 5.0, *, seconds: Any = None, every: Any = None
) -> Stop | Action:
    """Declare how a service stops (given a signal name), or stop nodes (given a target)."""
    if isinstance(how, Expr):
        return _stop_nodes(how, seconds, every)
    return _how_to_stop(how, kill_after)


latency = statistic_measure("latency")
staleness = statistic_measure("staleness")
throughput = operation_measure("throughput")
throughput_in_bytes = operation_measure("throughput in bytes")
goodput = operation_measure("goodput")
error_rate = operation_measure("error rate")
availability = operation_measure("availability")
availability_over_time = operation_measure("availability over time")
downtime = operation_measure("downtime")
send_lag = operation_measure("send lag")


# Type checkers take `name as name` for an export, but `help` and `import *` need the list.
if not TYPE_CHECKING:
    _NOT_EXPORTED = {
        "Any",
        "Mapping",
        "Runner",
        "ScenarioDeclaration",
        "Stop",
        "TYPE_CHECKING",
        "operation_measure",
        "overload",
        "run_alone",
        "statistic_measure",
    }
    __all__ = sorted(name for name in globals().keys() - _NOT_EXPORTED if not name.startswith("_"))

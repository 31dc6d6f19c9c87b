"""Semantic model of a plan, with names resolved, units in SI and defaults filled in.

`planc.analysis` builds the model. The emitter, linter, diff, explain, diagrams and language server
read it. It is JSON-serializable, and every item keeps its source location.
"""

from types import ModuleType
from typing import TYPE_CHECKING

from planc.model.base import Item as Item
from planc.model.base import Markable as Markable
from planc.model.base import Part as Part
from planc.model.calls import Action as Action
from planc.model.calls import Call as Call
from planc.model.calls import CallOutcome as CallOutcome
from planc.model.calls import ClientCall as ClientCall
from planc.model.calls import Condition as Condition
from planc.model.calls import DialogueStep as DialogueStep
from planc.model.calls import ExecCall as ExecCall
from planc.model.calls import FlowCall as FlowCall
from planc.model.calls import HttpCall as HttpCall
from planc.model.calls import LogLine as LogLine
from planc.model.calls import Probe as Probe
from planc.model.calls import ProtocolRequest as ProtocolRequest
from planc.model.calls import RedisCommand as RedisCommand
from planc.model.calls import SqlQuery as SqlQuery
from planc.model.calls import SqlTransaction as SqlTransaction
from planc.model.calls import StepRequest as StepRequest
from planc.model.calls import TcpLine as TcpLine
from planc.model.calls import TcpOpen as TcpOpen
from planc.model.compose import Compose as Compose
from planc.model.compose import ComposeInput as ComposeInput
from planc.model.compose import ComposeSetting as ComposeSetting
from planc.model.cross_service import CrossServiceCheck as CrossServiceCheck
from planc.model.cross_service import ExpectAgrees as ExpectAgrees
from planc.model.cross_service import ExpectAppears as ExpectAppears
from planc.model.cross_service import OperationSelection as OperationSelection
from planc.model.declarations import AfterReady as AfterReady
from planc.model.declarations import AnyDeclaration as AnyDeclaration
from planc.model.declarations import Args as Args
from planc.model.declarations import Client as Client
from planc.model.declarations import ClientTls as ClientTls
from planc.model.declarations import Cluster as Cluster
from planc.model.declarations import Declaration as Declaration
from planc.model.declarations import Dependency as Dependency
from planc.model.declarations import FaultDeclaration as FaultDeclaration
from planc.model.declarations import Forwarding as Forwarding
from planc.model.declarations import Hook as Hook
from planc.model.declarations import Image as Image
from planc.model.declarations import Interleaving as Interleaving
from planc.model.declarations import Job as Job
from planc.model.declarations import Keys as Keys
from planc.model.declarations import Let as Let
from planc.model.declarations import Metrics as Metrics
from planc.model.declarations import Mock as Mock
from planc.model.declarations import MockReply as MockReply
from planc.model.declarations import MockRoute as MockRoute
from planc.model.declarations import Need as Need
from planc.model.declarations import NodeAlias as NodeAlias
from planc.model.declarations import Nodes as Nodes
from planc.model.declarations import NormalLinks as NormalLinks
from planc.model.declarations import Operation as Operation
from planc.model.declarations import PlantedBug as PlantedBug
from planc.model.declarations import Rate as Rate
from planc.model.declarations import Ready as Ready
from planc.model.declarations import RestartPolicy as RestartPolicy
from planc.model.declarations import Role as Role
from planc.model.declarations import Schedule as Schedule
from planc.model.declarations import Service as Service
from planc.model.declarations import SessionStep as SessionStep
from planc.model.declarations import Source as Source
from planc.model.declarations import StateMachine as StateMachine
from planc.model.declarations import Status as Status
from planc.model.declarations import Stop as Stop
from planc.model.declarations import Subscribers as Subscribers
from planc.model.declarations import Suite as Suite
from planc.model.declarations import Tolerance as Tolerance
from planc.model.declarations import TransactionSteps as TransactionSteps
from planc.model.declarations import Transition as Transition
from planc.model.declarations import Values as Values
from planc.model.declarations import Workload as Workload
from planc.model.expressions import Apply as Apply
from planc.model.expressions import Comprehension as Comprehension
from planc.model.expressions import Conditional as Conditional
from planc.model.expressions import Constant as Constant
from planc.model.expressions import Element as Element
from planc.model.expressions import Expression as Expression
from planc.model.expressions import Interval as Interval
from planc.model.expressions import ItemLoop as ItemLoop
from planc.model.expressions import ListOf as ListOf
from planc.model.expressions import Measure as Measure
from planc.model.expressions import Member as Member
from planc.model.expressions import NodeReference as NodeReference
from planc.model.expressions import Operator as Operator
from planc.model.expressions import PeersTemplate as PeersTemplate
from planc.model.expressions import PythonCall as PythonCall
from planc.model.expressions import PythonValue as PythonValue
from planc.model.expressions import RecordOf as RecordOf
from planc.model.expressions import Reference as Reference
from planc.model.expressions import ReferenceKind as ReferenceKind
from planc.model.expressions import Scalar as Scalar
from planc.model.expressions import Spread as Spread
from planc.model.expressions import Template as Template
from planc.model.expressions import TypedExpression as TypedExpression
from planc.model.expressions import Unpacked as Unpacked
from planc.model.expressions import Window as Window
from planc.model.fault_targets import fault_targets as fault_targets
from planc.model.plan import Cases as Cases
from planc.model.plan import Library as Library
from planc.model.plan import Loop as Loop
from planc.model.plan import Plan as Plan
from planc.model.plan import RowDetails as RowDetails
from planc.model.plan import Scenario as Scenario
from planc.model.plan import StoredRow as StoredRow
from planc.model.plan import Suppression as Suppression
from planc.model.plan import TitledPart as TitledPart
from planc.model.statements import Abort as Abort
from planc.model.statements import AfterScenario as AfterScenario
from planc.model.statements import Always as Always
from planc.model.statements import At as At
from planc.model.statements import Bind as Bind
from planc.model.statements import Eventually as Eventually
from planc.model.statements import Expect as Expect
from planc.model.statements import Expectation as Expectation
from planc.model.statements import ExpectCondition as ExpectCondition
from planc.model.statements import ExpectHistory as ExpectHistory
from planc.model.statements import ExpectLevelsOff as ExpectLevelsOff
from planc.model.statements import ExpectMeasure as ExpectMeasure
from planc.model.statements import ExpectNoLogLine as ExpectNoLogLine
from planc.model.statements import ExpectPython as ExpectPython
from planc.model.statements import ExpectReached as ExpectReached
from planc.model.statements import ExpectSchema as ExpectSchema
from planc.model.statements import ExpectTransitions as ExpectTransitions
from planc.model.statements import Explore as Explore
from planc.model.statements import ExploreTogether as ExploreTogether
from planc.model.statements import FaultInjection as FaultInjection
from planc.model.statements import FaultUse as FaultUse
from planc.model.statements import Flow as Flow
from planc.model.statements import For as For
from planc.model.statements import GeneratedValues as GeneratedValues
from planc.model.statements import Heal as Heal
from planc.model.statements import Invoke as Invoke
from planc.model.statements import KnownHarm as KnownHarm
from planc.model.statements import Links as Links
from planc.model.statements import Mark as Mark
from planc.model.statements import Never as Never
from planc.model.statements import Over as Over
from planc.model.statements import Pick as Pick
from planc.model.statements import Place as Place
from planc.model.statements import Play as Play
from planc.model.statements import RepeatEvery as RepeatEvery
from planc.model.statements import RepeatTimes as RepeatTimes
from planc.model.statements import RepeatUntil as RepeatUntil
from planc.model.statements import Run as Run
from planc.model.statements import Statement as Statement
from planc.model.statements import Stays as Stays
from planc.model.statements import Together as Together
from planc.model.statements import Trigger as Trigger
from planc.model.statements import Version as Version
from planc.model.statements import Wait as Wait
from planc.model.statements import WaitUntil as WaitUntil
from planc.model.statements import WeightedChoice as WeightedChoice
from planc.model.statements import When as When
from planc.model.statements import Within as Within
from planc.model.targets import Pods as Pods
from planc.model.targets import Release as Release
from planc.model.targets import ReleaseFile as ReleaseFile
from planc.model.walk import references as references
from planc.model.walk import upgraded_services as upgraded_services
from planc.model.walk import walk as walk
from planc.model.walk import walk_scenario as walk_scenario

# Type checkers take `name as name` for an export, but `help` and `import *` need the list.
if not TYPE_CHECKING:
    __all__ = sorted(
        name
        for name, value in globals().items()
        if not name.startswith("_")
        and not isinstance(value, ModuleType)
        and name not in ("TYPE_CHECKING", "ModuleType")
    )

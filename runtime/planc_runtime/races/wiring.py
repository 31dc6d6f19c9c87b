"""Construction of the components of one `explore together`, which live as long as it runs."""

from collections.abc import Sequence
from contextlib import AsyncExitStack, closing, suppress

from planc_runtime.databases.contents import DatabaseError
from planc_runtime.engine.mocks.server import MockServer
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.engine.wiring.statements import Statements
from planc_runtime.errors import Inconclusive, NotSupported
from planc_runtime.interfaces.sql_statements import WatchesStatements
from planc_runtime.plan.statements.overlaps import ExploreTogether
from planc_runtime.races.conclusion import TEXT
from planc_runtime.races.database_access import open_databases
from planc_runtime.races.earlier_steps import Definition
from planc_runtime.races.exploration import explore
from planc_runtime.races.incidents import Incidents
from planc_runtime.races.invariants import Invariants
from planc_runtime.races.ledger import Ledger
from planc_runtime.races.mock_effects import MockEffects
from planc_runtime.races.observer import Observer
from planc_runtime.races.relevance import Relevance
from planc_runtime.races.runs import Runner
from planc_runtime.races.search import Search
from planc_runtime.races.sender import Sender
from planc_runtime.races.services import Services
from planc_runtime.races.session import RaceSession


async def explore_together(
    run: RunState,
    requests: Requests,
    statements: Statements,
    block: ExploreTogether,
    earlier: Sequence[Definition],
) -> None:
    factory = requests.client_factory
    try:
        async with AsyncExitStack() as stack:
            # A hunt may give the trials more time than the scenario has.
            stack.enter_context(run.time_limit.suspended())
            databases, watch = await open_databases(factory), None
            stack.push_async_callback(databases.close)
            with suppress(NotSupported):
                if isinstance(run.world, WatchesStatements):
                    watch = await run.world.watch_statements(
                        databases.servers, databases.undoing_timeouts
                    )
                    stack.push_async_callback(watch.close)
            sender = Sender(run.context, requests.executor, factory)
            stack.push_async_callback(sender.close)
            mocks = [each for each in run.topology.mocks.values() if isinstance(each, MockServer)]
            effects = stack.enter_context(closing(MockEffects(mocks)))
            observer = Observer(databases, watch, Relevance(), effects, run.context.now)
            services = Services(
                run.topology, factory, statements.waiter, databases.nodes, databases.servers
            )
            ledger = Ledger(observer, services.cluster_of, services.workers)
            session = RaceSession(block, earlier, sender, ledger)
            evaluate = statements.steps.verdict_on
            invariants = Invariants(block.invariants, session, sender, observer, evaluate)
            runner = Runner(session, sender, observer, invariants)
            versions = statements.upgrader.versions
            incidents = Incidents(block.incidents, services, versions, run.context)
            await incidents.select_nodes()
            search = Search(runner, services, run.config.options.calls, block, incidents)
            await explore(run.config, run.recorder, block, search)
    except DatabaseError as error:
        raise Inconclusive(f"`{TEXT}` could not compare the tables: {error}") from None

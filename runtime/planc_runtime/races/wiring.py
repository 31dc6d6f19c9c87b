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
from planc_runtime.races.act.injection import Incidents
from planc_runtime.races.explain.results import TEXT
from planc_runtime.races.exploration import Exploration
from planc_runtime.races.search.series import SearchContext
from planc_runtime.races.stack.database_access import open_databases
from planc_runtime.races.stack.earlier_steps import Definition
from planc_runtime.races.stack.journal import Journal
from planc_runtime.races.stack.mock_effects import MockEffects
from planc_runtime.races.stack.observer import Observer
from planc_runtime.races.stack.sender import Sender
from planc_runtime.races.stack.services import Services
from planc_runtime.races.study.invariants import Invariants
from planc_runtime.races.study.ledger import Ledger
from planc_runtime.races.study.serial_runs import Runner
from planc_runtime.races.study.session import RaceSession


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
            services = Services(
                run.topology, factory, statements.waiter, databases.nodes, databases.servers
            )
            journal = Journal(block.rules)
            mocks = [each for each in run.topology.mocks.values() if isinstance(each, MockServer)]
            periodic = journal.judge.known.relevance.periodic_routes
            effects = stack.enter_context(
                closing(MockEffects(mocks, periodic, services.is_worker_at))
            )
            observer = Observer(databases, watch, journal, effects, run.context.now)
            ledger = Ledger(observer, services.cluster_of, services.workers)
            session = RaceSession(block, earlier, sender, ledger)
            evaluate = statements.steps.verdict_on
            invariants = Invariants(block.invariants, session, sender, observer, evaluate)
            runner = Runner(session, sender, observer, invariants)
            versions = statements.upgrader.versions
            incidents = Incidents(block.incidents, services, versions, run.context)
            await incidents.select_nodes()
            context = SearchContext(runner, incidents)
            await Exploration(run.config, run.recorder, block, context).run()
    except DatabaseError as error:
        raise Inconclusive(f"`{TEXT}` could not compare the tables: {error}") from None

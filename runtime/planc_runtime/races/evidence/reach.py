"""What the trials of a stack have covered, as its components know it at their end."""

from planc_runtime.races.record.entries import JobDoubts, Omissions, Reach, Stores
from planc_runtime.races.study.missed_jobs import MissedJobs
from planc_runtime.races.study.serial_runs import Runner
from planc_runtime.races.study.worker_start import WorkerStart


def reach_of(
    runner: Runner, omissions: Omissions, workers: WorkerStart, missed_jobs: MissedJobs
) -> Reach:
    session, finder = runner.session, runner.session.job_finder
    unclaimed = sorted(finder.unclaimed.items())
    jobs = JobDoubts(
        unclaimed=[(table, entry, finder.window_of(entry)) for table, entry in unclaimed],
        beside_timer=finder.beside_timer,
        absent=finder.absent_jobs(session.entries.values()),
        unfollowed=finder.unfollowed,
        missed=missed_jobs.tables,
        refused_after_trials=missed_jobs.refused,
        silent_workers=workers.silent,
        late_workers=workers.late,
    )
    return Reach(
        calls=list(session.entries.values()),
        invariants=[each.step.location for each in runner.invariants.checks],
        omissions=omissions,
        stores=_stores_of(runner),
        jobs=jobs,
        before_jobs=session.before_jobs,
        broken_in_order=session.broken_in_order,
        bookkeeping=set(runner.observer.relevance.omitted),
    )


def _stores_of(runner: Runner) -> Stores:
    databases, watch = runner.observer.databases, runner.observer.watch
    return Stores(
        has_sql_server=bool(databases.servers),
        has_server=bool(databases.nodes),
        unread=databases.unread,
        unread_tables=databases.unread_tables,
        has_unread_database=databases.has_unread_database,
        has_other_store=databases.has_other_store,
        restore_obstacle=runner.session.restore_obstacle,
        blind_spots=watch.blind_spots if watch else (),
    )

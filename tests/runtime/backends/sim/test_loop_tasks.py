"""Eager tasks and custom task factories in simulated programs."""

import asyncio


def test_eager_tasks_begin_where_they_are_made(stage):
    async def scenario():
        loop, order = asyncio.get_running_loop(), []

        async def child():
            order.append("child")
            await asyncio.sleep(1)
            return asyncio.current_task()

        loop.set_task_factory(asyncio.eager_task_factory)
        task = asyncio.create_task(child())
        order.append("parent")
        assert await task is task
        loop.set_task_factory(None)
        task = asyncio.create_task(child())
        order.append("parent")
        await task
        return order

    assert stage.run(scenario) == ["child", "parent", "parent", "child"]


FACTORY = """
    import asyncio

    async def child():
        await asyncio.sleep(0.001)

    async def main(node):
        made = []

        def factory(loop, coro, **options):
            made.append(coro.__name__)
            return asyncio.Task(coro, loop=loop, **options)

        asyncio.get_running_loop().set_task_factory(factory)
        task = asyncio.create_task(child(), name="mine")
        await task
        print(made, task.get_name())
        await asyncio.create_task(asyncio.sleep(3600))
"""


def test_a_factory_makes_the_tasks_of_its_own_process_alone(stage):
    async def scenario():
        node = await stage.start("n1", FACTORY)
        assert asyncio.get_running_loop().get_task_factory() is None
        await node.kill()
        return stage.log("n1")

    assert stage.run(scenario) == "['child'] mine\n"

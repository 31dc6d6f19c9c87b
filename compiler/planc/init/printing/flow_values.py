"""The values that go from one operation of a flow to another, and their names."""

from collections.abc import Iterator, Mapping, Sequence

from planc.init.binding.steps import (
    Given,
    Step,
    TextPart,
    Unique,
    anchor_of,
    slots_of,
)
from planc.init.learning.learned_load import LearnedLoad, Write
from planc.init.printing.draft import Client, Draft
from planc.init.printing.operation_names import (
    differences,
    noun_of,
    operation_name,
    value_name,
)
from planc.init.printing.request_printer import RequestPrinter, chosen_match
from planc.syntax import nodes as n
from planc.syntax.printer import printed
from planc.syntax.printer.generated_nodes import member, value_node
from planc.syntax.printer.generated_nodes import name as name_node

Value = Given | int
"""What an operation takes: a value of a response, or the number of the step with that index."""


class FlowValues:
    """`reads` are those that the plan sends besides the ones that check writes."""

    def __init__(self, learned_load: LearnedLoad, reads: Sequence[Step], draft: Draft) -> None:
        self.learned_load, self.bound, self.draft = learned_load, learned_load.bound, draft
        bound = self.bound
        self.writes = {each.step.index: each for each in learned_load.writes}
        ends = [*learned_load.checked_steps, *(each.index for each in reads)]
        self.repeated = [bound.steps[each] for each in bound.closure(ends, without=bound.account)]
        self.once = [bound.steps[each] for each in bound.closure(bound.account) if ends]
        self._names: dict[Given, str] = {}
        self._proposals: dict[Given, str] = {}
        self._flows = [set(bound.closure([each])) for each in ends]
        for step in (*self.repeated, *self.once):
            self._name_values(step)
        tokens = (e for step in self.repeated for e in step.givens if e.step in bound.account)
        self.tokens = list(dict.fromkeys(tokens))
        """The values that the login returns."""

    def _name_values(self, step: Step) -> None:
        flows = [*self._flows, {each.index for each in self.once}]
        for slot in step.slots:
            given = slot.origin
            if isinstance(given, Given) and given in step.givens and given not in self._names:
                # A value that is found beside a record's text belongs to that record.
                anchor = anchor_of(given)
                owner = self.bound.steps[given.step if anchor is None else anchor]
                name = value_name(slot, owner, is_in_path=slot in slots_of(step.path))
                self._proposals[given] = name
                related = set(self.bound.account).union(*(e for e in flows if given.step in e))
                taken = {text for each, text in self._names.items() if each.step in related}
                owned = [f"{noun_of(owner)}_{name}"] * (noun_of(owner) not in name)
                owned.append(f"{name}_to_{operation_name(self.bound, step)}")
                counted = (_ordinal(each + 1) + name for each in range(len(taken)))
                self._names[given] = next(e for e in (name, *owned, *counted) if e not in taken)

    def name(self, step: Step, value: Value) -> str:
        """Return the name of a value within the operation for a step."""
        if isinstance(value, Given):
            return self._field(value, [e for e in self.parameters(step) if isinstance(e, Given)])
        main = step.index if step.has_number else self.bound.subject(step)
        return "n" if value == main and not step.is_read else self._number_name(value)

    def _number_name(self, index: int) -> str:
        noun = noun_of(self.bound.steps[index])
        twins = [
            e for e in self.repeated if e.index < index and e.has_number and noun_of(e) == noun
        ]
        return f"{_ordinal(len(twins))}{noun}_n"

    def gives(self, step: Step) -> list[Given]:
        return [each for each in self._names if each.step == step.index]

    def _sent(self, step: Step, *, is_check: bool = False) -> list[Value]:
        """Return what a request needs. A read that checks a write returns none of its values."""
        once, is_repeated = self.bound.account, step in self.repeated
        found: list[Value] = [e for e in step.givens if e.step not in once or not is_repeated]
        found += (e.origin.step for e in step.slots if isinstance(e.origin, Unique))
        anchors = () if is_check else map(anchor_of, self.gives(step))
        found += (each for each in anchors if each is not None)
        return [each for each in found if each not in once]

    def parameters(self, step: Step, *, is_check: bool = False) -> list[Value]:
        found = self._sent(step, is_check=is_check)
        if write := self.writes.get(step.index):
            found += self._for_checks(write)
        found = [each for each in dict.fromkeys(found) if each not in self.bound.account]
        return sorted(found, key=lambda each: (isinstance(each, int), each == step.index))

    def _for_checks(self, write: Write) -> Iterator[Value]:
        """Yield what the checks of a write need. They see only its parameters and its result."""
        step, subject = write.step, self.bound.subject(write.step)
        for read in write.reads:
            values = self.parameters(read.step, is_check=True)
            yield from (each for each in values if each not in self.gives(step))
        is_needed = not step.has_number or any(e.is_of_subject for e in write.footprint.marks)
        if subject is not None and (is_needed or any(e.number_of == subject for e in write.reads)):
            yield subject

    def in_result(self, given: Given, result: str = "") -> n.Expr:
        """Return a value of a response, as in `result.note_id`, by default within a flow."""
        giver = self.bound.steps[given.step]
        part = self._part(result or self.result_name(giver), given, self.gives(giver))
        source = self._optional_source(given)
        return chosen_match(source, part) if source else part

    def _optional_source(self, given: Given) -> TextPart | None:
        """Another flow may open a list for its token, without the record whose id is sought."""
        if isinstance(source := given.source, TextPart) and source.anchor is not None:
            is_optional = source.anchor not in self.bound.closure([given.step])
            return source if is_optional and self.gives(self.bound.steps[given.step])[1:] else None
        return None

    def _results(self, step: Step) -> dict[Given, n.Expr]:
        printer, gives, found = self.printer(step), self.gives(step), {}
        for each in gives:
            source = self._optional_source(each)
            found[each] = (
                printer.matches(step, source) if source else printer.extraction(step, each.source)
            )
        return found

    def _field(self, given: Given, among: Sequence[Given]) -> str:
        """Equal requests are one operation if their parameters and results have the same names."""
        is_clear = given in among and len({self._proposals[each] for each in among}) == len(among)
        return self._proposals[given] if is_clear else self._names[given]

    def _part(self, result: str, given: Given, returned: Sequence[Given]) -> n.Expr:
        return member(name_node(result), [self._field(given, returned)] if returned[1:] else [])

    def returned(self, values: Mapping[Given, n.Expr]) -> n.Expr | None:
        """Return an operation's only value, or a record such as `{ note_id: json.id, ... }`."""
        fields = {self._field(given, [*values]): each for given, each in values.items()}
        return value_node(fields) if len(fields) > 1 else next(iter(fields.values()), None)

    def in_flow(self, value: Value, last: Step) -> str:
        """Return a value within the flow that ends with a step."""
        if isinstance(value, int):
            return "n" if value == last.index else self._number_name(value)
        return printed(self.in_result(value))

    def result_name(self, step: Step) -> str:
        if not (gives := self.gives(step))[1:]:
            return self._names[gives[0]]
        steps = (*self.once, *self.repeated)
        names = {each: self._answer_name(each) for each in steps if self.gives(each)[1:]}
        twins = [e for e, name in names.items() if name == names[step] and e.index < step.index]
        return _ordinal(len(twins)) + names[step]

    def _answer_name(self, step: Step) -> str:
        if sought := self._sought(step):
            return f"listed_{sought}"
        return f"{operation_name(self.bound, step).removeprefix('get_')}_answer"

    def _sought(self, step: Step) -> str:
        """Return the noun of the record that a step finds in a list, or else nothing."""
        is_list = step.is_read and not step.givens
        anchors = [each for each in map(anchor_of, self.gives(step)) if each is not None]
        return noun_of(self.bound.steps[max(anchors)]) if is_list and anchors else ""

    def call_step(self, step: Step, operation: str, last: Step, *, keeps: bool = True) -> str:
        """Return the step of a flow that calls an operation, and that names its result."""
        arguments = ", ".join(self.in_flow(each, last) for each in self.parameters(step))
        let = f"let {self.result_name(step)} = " if keeps and self.gives(step) else ""
        return f"{let}call {operation}({arguments})"

    def declare(self, client: Client, step: Step, action: n.Action, **clauses: object) -> str:
        """Declare the operation for a step, and return its name, such as `create_note`."""
        names = {each: self.name(step, each) for each in self.parameters(step)}
        parameters = [
            f"other {name}" if value == step.index else name for value, name in names.items()
        ]
        values = self._results(step)
        name = operation_name(self.bound, step)
        rivals = [
            e for e in self.repeated if e is not step and operation_name(self.bound, e) == name
        ]
        qualifiers = differences(step, [e for e in rivals if e.index < step.index] or rivals)
        qualifiers = [each for each in qualifiers if each not in name.split("_")]
        qualifiers += (f"for_{self._proposals[each]}" for each in values)
        returns = self.returned(values)
        if sought := self._sought(step):
            name = f"look_up_{sought}"
        return client.request(name, parameters, action, qualifiers, returns=returns, **clauses)

    def printer(self, step: Step, *, is_account: bool = False) -> RequestPrinter:
        def number(index: int) -> str | None:
            return None if index in self.bound.account else self.name(step, index)

        def value(given: Given) -> n.Expr:
            if given not in self.tokens or is_account:
                return name_node(self.name(step, given))
            return self._part("token", given, self.tokens)

        return RequestPrinter(number, value, self.draft.variables)


def _ordinal(earlier: int) -> str:
    words = ("", "second_", "third_", "fourth_", "fifth_", "sixth_", "seventh_", "eighth_")
    return words[earlier] if earlier < len(words) else f"no{earlier + 1}_"

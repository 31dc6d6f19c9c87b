"""Check of the messages that a plan writes for a gRPC method against their descriptors."""

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc_formats.grpc import messages, schema
from planc_formats.grpc.schema import Descriptor


def check_request(problems: DiagnosticSink, method: Descriptor, given: m.Expression) -> None:
    several = isinstance(given, m.ListOf) and method.client_streaming
    for each in given.items if isinstance(given, m.ListOf) and several else (given,):
        _check_message(problems, method.input_type, each)


def _check_message(problems: DiagnosticSink, message: Descriptor, given: m.Expression) -> None:
    if isinstance(given, m.Constant) and given.value is not None:
        try:
            messages.encode(message, given.value)
        except messages.BadValue as error:
            _wrong_value(problems, given, str(error), message)
    if schema.has_json_form(message):
        return
    if isinstance(given, m.ListOf | m.Template):
        _wrong_value(problems, given, f"`{message.name}` takes a record", message)
    chosen: dict[str, str] = {}
    if isinstance(given, m.RecordOf):
        for name, value in given.named_fields().items():
            try:
                field = schema.find_field(message, name)
            except schema.SchemaError as error:
                problems.report("unknown-grpc-field", value.span, error.message, help=error.help)
                continue
            _check_field(problems, field, value)
            # A computed value may be none, which leaves the field unset.
            is_set = isinstance(value, m.RecordOf) or (
                isinstance(value, m.Constant) and value.value is not None
            )
            oneof = field.containing_oneof
            if oneof and is_set and chosen.setdefault(oneof.name, name) != name:
                text = f"only one of `{chosen[oneof.name]}` and `{name}` can be set"
                problems.report("bad-grpc-value", value.span, text, help="remove one of them")


def _check_field(problems: DiagnosticSink, field: Descriptor, given: m.Expression) -> None:
    if not field.is_repeated:
        _check_element(problems, field, given)
    elif schema.is_map(field) and isinstance(given, m.RecordOf):
        for _, value in given.fields:
            _check_element(problems, field.message_type.fields[1], value)
    elif not schema.is_map(field) and isinstance(given, m.ListOf):
        for item in given.items:
            _check_element(problems, field, item)
    elif isinstance(given, m.RecordOf | m.ListOf | m.Template) or (
        isinstance(given, m.Constant) and given.value is not None
    ):
        wanted = "a record" if schema.is_map(field) else "a list"
        _wrong_value(problems, given, f"`{field.name}` takes {wanted}", field)


def _check_element(problems: DiagnosticSink, field: Descriptor, given: m.Expression) -> None:
    if field.message_type is not None:
        _check_message(problems, field.message_type, given)
        return
    sample: object = given.value if isinstance(given, m.Constant) else None
    if isinstance(given, m.RecordOf | m.ListOf):
        sample = {} if isinstance(given, m.RecordOf) else []
    try:
        if sample is not None:
            messages.element_writer(field)(sample)
    except ValueError as error:
        _wrong_value(problems, given, str(error), field)


def _wrong_value(
    problems: DiagnosticSink, given: m.Expression, message: str, wanted: Descriptor
) -> None:
    help = f"write a value that fits the declaration of `{wanted.full_name}`"
    problems.report("bad-grpc-value", given.span, message, help=help)

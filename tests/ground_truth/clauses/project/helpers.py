"""Python helpers that the rows refer to."""


def is_one(value=1):
    return value == 1


def zero(*_):
    return 0


def leading(node):
    return {"role": "leader"}


def sevens():
    return {"const": 7}


def nothing(state, operation):
    return NotImplemented

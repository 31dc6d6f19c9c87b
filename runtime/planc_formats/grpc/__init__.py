"""The parts of gRPC that the compiler and the runtime share.

`messages` and `schema` need the extra `grpc`.
"""

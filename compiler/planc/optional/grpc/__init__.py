"""Compile-time support for `.proto` files. Only `imports` works without the extra `grpc`."""

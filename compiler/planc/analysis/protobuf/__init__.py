"""Compile-time support for `.proto` files, which needs the extra `grpc`."""

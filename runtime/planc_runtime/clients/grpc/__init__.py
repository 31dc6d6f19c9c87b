"""gRPC client without generated code. It needs the extra `grpc`."""

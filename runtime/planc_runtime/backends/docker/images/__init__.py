"""The images of the `docker` backend: building, pulling and inspecting them."""

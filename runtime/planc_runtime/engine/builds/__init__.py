"""The build commands of services, and the outputs that they leave."""

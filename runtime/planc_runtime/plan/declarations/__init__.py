"""What a plan declares, such as services, clusters, clients and workloads, and its builders."""

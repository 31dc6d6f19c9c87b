"""The storage of containers: volumes, private copies of bind mounts, secrets and configs."""

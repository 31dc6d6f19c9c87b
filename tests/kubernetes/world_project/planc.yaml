backend: kubernetes

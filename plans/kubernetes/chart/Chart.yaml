apiVersion: v2
name: etcd
description: A static etcd cluster whose members are spread over the Kubernetes nodes.
version: 0.1.0

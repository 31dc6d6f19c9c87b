[
  (plan_header) (service) (extend) (cluster) (client) (workload) (mock) (machine)
  (scenario) (block) (cases) (record) (list) (text)
] @fold

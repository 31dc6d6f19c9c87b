[
  (plan_header) (service) (extend) (cluster) (client) (workload) (mock) (machine)
  (scenario) (block) (record) (list) (arguments)
] @indent.begin

["}" "]" ")"] @indent.branch @indent.end

(text) @indent.ignore
(comment) @indent.auto

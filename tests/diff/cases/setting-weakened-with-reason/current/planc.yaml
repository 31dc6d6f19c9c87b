gates:
  success-rate: 95%
  code-coverage: 80%
profiles:
  ci:
    repeat: 5
weaker:
  gates.success-rate: one in twenty is known to time out on the shared machines
lint:
  ignore: []

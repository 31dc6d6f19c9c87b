gates:
  success-rate: 100%
  code-coverage: 80%
profiles:
  ci:
    repeat: 5
weaker:
  gates.success-rate: nothing has changed
lint:
  ignore: []

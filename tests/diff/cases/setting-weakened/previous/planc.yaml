gates:
  success-rate: 100%
  code-coverage: 80%
  power: 80%
profiles:
  ci:
    repeat: 5
lint:
  ignore: []

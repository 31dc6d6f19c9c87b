gates:
  success-rate: 95%
  power: 70%
profiles:
  ci:
    repeat: 1
lint:
  ignore: [covers-nothing]

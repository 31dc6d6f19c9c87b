lint:
  plugins: [acme]

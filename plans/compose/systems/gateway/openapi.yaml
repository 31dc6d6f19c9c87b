openapi: 3.0.3
info: { title: Orders, version: "1" }
paths:
  /orders:
    post:
      operationId: placeOrder
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [item]
              properties:
                item: { type: string, minLength: 1 }
      responses:
        "201": { description: The order will be shipped exactly once. }
  /orders/{id}:
    get:
      operationId: getOrder
      parameters:
        - { name: id, in: path, required: true, schema: { type: integer, minimum: 1 } }
      responses:
        "200": { description: The order. }
        "404": { description: There is no such order. }
  /prices/{sku}:
    parameters:
      - { name: sku, in: path, required: true, schema: { type: string } }
    get:
      operationId: getPrice
      responses:
        "200": { description: The current price. }
        "404": { description: The article has no price. }
    put:
      operationId: setPrice
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [cents]
              properties:
                cents: { type: integer, minimum: 1 }
      responses:
        "200": { description: The price was changed. }
